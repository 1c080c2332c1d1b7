// Which config entry writes an agent must never see undone by a stale read.
#pragma once

#include "messages/config_entry/definition.hpp"

namespace troupe::storage {

// One of them is empty if the entry is created or deleted. True in doubt.
bool may_reduce_access(const messages::ConfigEntry& before, const messages::ConfigEntry& after);

}  // namespace troupe::storage
