// The gossip members that an agent of either program lists.
#pragma once

#include <vector>

#include "gateway/cli/api_client.hpp"
#include "messages/agent/agent.pb.h"

namespace troupe::agent::migrate {

// Each is alive, has failed or has left. ACLs hide members without an error.
messages::result<std::vector<messages::Member>> read_members(gateway::cli::api_client client,
                                                             bool is_wan);

}  // namespace troupe::agent::migrate
