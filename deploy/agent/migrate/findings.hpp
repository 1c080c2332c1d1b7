// What `migrate check` reports, and the checks that find it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include <boost/json.hpp>

#include "deploy/agent/config/agent_config.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"
#include "messages/consul/versions.hpp"

namespace troupe::agent::migrate {

namespace versions = messages::consul_versions;

enum class severity : std::uint8_t { blocker, unchecked, warning, note };

struct finding {
  severity level = severity::note;
  std::string topic;
  std::string text;
  std::string remedy;

  bool operator<(const finding& other) const {
    return std::tie(level, topic, text) < std::tie(other.level, other.topic, other.text);
  }
};

class findings {
 public:
  // `subject` names what it applies to. Equal findings are merged.
  void add(const finding& what, const std::string& subject = {});
  // Adds each of `others` as a warning, with this introduction and remedy.
  void add_warnings(const findings& others, const finding& as);
  // They advise on steps by hand.
  void drop_notes();
  // Nothing blocks, and every check ran.
  bool is_ready() const;
  bool blocks(const std::string& topic) const;
  bool empty() const { return all_.empty(); }
  void print(bool as_json, const gateway::cli::terminal& with, const char* goal = "migrate") const;
  // For one client's findings. Those of the `datacenter` do not block it.
  void print_for_host(const findings& datacenter, const std::vector<std::string>& paths,
                      bool as_json, const gateway::cli::terminal& with) const;

  // Where the migration stands, and what follows once nothing blocks.
  std::vector<std::string> stage;
  std::string next_step;

 private:
  void show(boost::json::object report, const std::string& text, bool as_json,
            const gateway::cli::terminal& with) const;
  // Returns them as text, which ends with whether they allow `goal`.
  std::string render(const char* scope, const char* goal, boost::json::array& list) const;

  struct subjects {
    std::vector<std::string> first;
    std::size_t count = 0;
  };
  std::map<finding, subjects> all_;
};

gateway::cli::api_client with_flags(const gateway::cli::api_client& client,
                                    const std::vector<std::string>& flags);

class saved_state;
// Warns of what an export of Consul's data to its own version would lose.
messages::result<void> check_way_back(saved_state& state, versions::release version,
                                      findings& found);
// Of Consul's servers. Returns the nodes whose agents are alive according to the catalog.
messages::result<std::set<std::string>> check_stored_data(saved_state& state, findings& found);
// The response of /v1/agent/self, which is empty if the token hides it.
messages::result<boost::json::object> read_agent(const gateway::cli::api_client& client,
                                                 findings& found);
void check_agent(const gateway::cli::api_client& client, const boost::json::object& self,
                 findings& found);
void check_members(const gateway::cli::api_client& client, std::set<std::string> expected,
                   findings& found);
void check_configuration(const messages::result<agent_config>& config,
                         const std::string& datacenter, findings& found);
void check_health_check(const messages::HealthCheck& check, severity unsupported, findings& found);
// `self` is the response of /v1/agent/self.
void check_envoy(const boost::json::object& self, findings& found);

// Whether this host has the data directory of a client with that configuration.
bool is_local_client(const agent_config& config);
void check_host(const gateway::cli::api_client& client, const agent_config& config,
                findings& found);

}  // namespace troupe::agent::migrate
