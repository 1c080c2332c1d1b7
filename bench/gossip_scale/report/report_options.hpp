// The options of `gossip_scale report`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/result.hpp"

namespace troupe::gossip_scale {

struct report_options {
  std::uint32_t members = 0;
  double loss = 0;
  double effort = 1;  // multiplies the number of runs
  std::uint64_t seed = 1;
  std::uint64_t cores = 1;
  std::string output = "report.html";
  std::string help;  // if it was asked for; then nothing else is set
};

messages::result<report_options> parse_report_options(const std::vector<std::string>& args);

// The flags that determine the page.
std::string reproducing_flags(const report_options& options);

}  // namespace troupe::gossip_scale
