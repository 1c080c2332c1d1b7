// What makes one datacenter's configuration entries those of another. Pure.
#pragma once

#include <vector>

#include "messages/command.pb.h"
#include "messages/config_entry/config_entry.pb.h"

namespace troupe::actors::replication {

// Nothing, if they are the same.
std::vector<messages::Command> copy_entries(const messages::ConfigEntries& there,
                                            const messages::ConfigEntries& here);

}  // namespace troupe::actors::replication
