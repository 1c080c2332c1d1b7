// gossip_scale tune
#pragma once

#include <atomic>
#include <string>
#include <vector>

namespace troupe::gossip_scale {

// The exit status: 1 if no settings are good enough or it was interrupted, 2 for bad arguments.
int tune_command(const std::vector<std::string>& args, const std::atomic<bool>& stop);

}  // namespace troupe::gossip_scale
