// What a datacenter with access control has from its first leader on. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/command.pb.h"

namespace troupe::actors {

// Each is refused, and changes nothing, where it was done before. `initial_management`: the secret
// of a first token that may do everything; empty: there is none yet.
std::vector<messages::Command> first_access(const std::string& initial_management);

// These give a restored state the configured token: the first if it was never bootstrapped, the
// second if it was. They are ready for the log: the API's validation would insist on a UUID.
std::vector<messages::Command> access_after_restore(const std::string& initial_management,
                                                    const std::string& accessor,
                                                    std::int64_t now_ns);

}  // namespace troupe::actors
