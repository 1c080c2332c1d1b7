// Cloud auto-join: asks a provider's API for the addresses of other agents.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "deploy/agent/config/address_program.hpp"

namespace troupe::agent::cloud_join {

struct discovery_observer {
  // The new addresses of a listing that takes long, every few seconds.
  std::function<void(const std::vector<std::string>&)> on_progress = [](const auto&) {};
  std::function<void(bool has_found_some)> on_failure = [](bool) {};
};

// Blocks, in a large account for minutes. Logs the outcome under `purpose` ("LAN"). A failure
// yields the addresses that were found before it.
std::vector<std::string> discover(std::string_view entry_text, std::string_view purpose,
                                  const cancel_check& is_canceled,
                                  const discovery_observer& observer = {});

}  // namespace troupe::agent::cloud_join
