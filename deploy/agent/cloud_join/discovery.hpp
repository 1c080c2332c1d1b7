// Cloud auto-join: asks a provider's API for the addresses of other agents.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "deploy/agent/config/address_program.hpp"

namespace troupe::agent::cloud_join {

// Blocks for up to a minute. Logs the outcome under `purpose` ("LAN"); a failure yields no address.
std::vector<std::string> discover(std::string_view entry_text, std::string_view purpose,
                                  const cancel_check& is_canceled);

}  // namespace troupe::agent::cloud_join
