// What a datacenter with access control has from its first leader on. Pure.
#pragma once

#include <string>
#include <vector>

#include "messages/command.pb.h"

namespace troupe::actors {

// Each is refused, and changes nothing, where it was done before. `initial_management`: the secret
// of a first token that may do everything; empty: there is none yet.
std::vector<messages::Command> first_access(const std::string& initial_management);

}  // namespace troupe::actors
