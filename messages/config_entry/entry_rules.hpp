// What a configuration entry may say.
#pragma once

#include <string>
#include <vector>

#include "messages/config_entry/config_entry.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::config_entries {

// Fails with errc::failed in Consul's words.
result<void> check(const ConfigEntry& entry);

// The other services that a resolver leads to: whoever writes it must be able to read them.
std::vector<std::string> services_behind(const ServiceResolver& resolver);

}  // namespace troupe::messages::config_entries
