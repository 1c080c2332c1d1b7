// What a configuration entry may say.
#pragma once

#include "messages/config_entry/config_entry.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::config_entries {

// Fails with errc::failed in Consul's words.
result<void> check(const ConfigEntry& entry);

}  // namespace troupe::messages::config_entries
