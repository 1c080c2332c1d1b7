// `tune -exclusion`: chooses exclusion_probe_interval and exclusion_timeout. README.md has the
// method.
#pragma once

#include <atomic>
#include <string>

#include "bench/gossip_scale/tune/tune_options.hpp"

namespace troupe::gossip_scale {

struct exclusion_advice {
  std::string table;
  std::string settings;  // empty: no candidate is tolerated
  std::string plot;
};

exclusion_advice search_exclusion(const tune_options& options, const std::atomic<bool>& stop);

}  // namespace troupe::gossip_scale
