// The warning for a config entry that would close the listeners of registered sidecars.
#pragma once

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"
#include "messages/config_entry/config_entry.pb.h"

namespace troupe::gateway::cli {

// Before the write. It sees the sidecars of this datacenter that the token may read.
void warn_of_closed_sidecars(api_client client, messages::ConfigEntry entry, const terminal& with);

}  // namespace troupe::gateway::cli
