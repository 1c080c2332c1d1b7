// The operator's question to `gossip_scale tune`.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "actors/gossip_member/swim/swim_settings.hpp"
#include "messages/gossip/exclusion_timing.hpp"
#include "messages/result.hpp"

namespace troupe::gossip_scale {

struct tune_options {
  std::uint32_t members = 0;
  bool is_wan = false;
  double loss = 0;
  std::chrono::nanoseconds round_trip{0};
  double pauses_per_day = 0;  // of each member
  std::chrono::nanoseconds pause_mean = std::chrono::seconds{1};
  double false_positives_per_day = 0;      // tolerated, in the whole pool
  bool is_limited_by_current = false;      // and no more than the current settings cause
  std::uint64_t bytes_per_second_max = 0;  // of each member; 0: no limit
  actors::gossip::swim::swim_settings current;
  bool tunes_exclusion = false;
  double excluded_percent_max = 0;  // of a running node's time
  messages::exclusion_timing current_exclusion;
  std::uint64_t crashes = 32;  // measured for each candidate
  std::uint64_t seed = 1;
  std::uint64_t cores = 1;
  std::string plot_folder;
  std::vector<std::string> warnings;  // about the agent's configuration
  std::string help;                   // if it was asked for; then nothing else is set
};

messages::result<tune_options> parse_tune_options(const std::vector<std::string>& args);

}  // namespace troupe::gossip_scale
