#include "deploy/agent/enrollment/server_addresses.hpp"

#include <algorithm>
#include <sstream>

#include "actors/system/target_url.hpp"
#include "actors/system/text_file.hpp"

namespace troupe::agent {

bool remembers_servers(const agent_config& config) {
  return config.enrollment.wanted && !config.dev && (config.server || config.enrollment.by_token);
}

std::vector<std::string> with_remembered_servers(std::vector<std::string> configured,
                                                 const std::filesystem::path& file) {
  const auto text = actors::read_text_file(file);
  std::istringstream lines(text ? *text : std::string());
  for (std::string address; lines >> address;) {
    if (actors::split_host_port(address) &&
        std::find(configured.begin(), configured.end(), address) == configured.end())
      configured.push_back(address);
  }
  return configured;
}

}  // namespace troupe::agent
