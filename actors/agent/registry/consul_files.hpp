// The files that Consul's agent keeps under the names of registry_store: who moves here on its data
// directory finds again what was registered through its API.
#pragma once

#include <string>

#include "messages/agent/agent.pb.h"

namespace troupe::actors {

// Of a file's text. Without an id if it is none of Consul's.
messages::KeptService read_consuls_service(const std::string& text);
messages::KeptCheck read_consuls_check(const std::string& text);

}  // namespace troupe::actors
