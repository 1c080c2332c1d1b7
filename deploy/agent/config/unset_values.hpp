// Templates render a missing value as "", 0 or -1. Where that cannot be meant literally, the
// setting counts as unset.
#pragma once

#include <string>
#include <vector>

#include "messages/agent/config.pb.h"

namespace troupe::agent {

// Clears those settings, and makes other negative durations and limits zero.
void clear_unset_values(messages::Config& config, std::vector<std::string>& warnings);

}  // namespace troupe::agent
