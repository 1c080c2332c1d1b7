// What follows in the state when the config entry of a gateway or route is written or deleted.
#pragma once

#include "messages/config_entry/config_entry.pb.h"
#include "storage/apply.hpp"

namespace troupe::storage {

// After the table has changed. Null: there was none, or is none now. Ignores other kinds.
void apply_gateway_entry(apply_context& batch, const messages::ConfigEntry* before,
                         const messages::ConfigEntry* after);

}  // namespace troupe::storage
