// The keys of the configuration that hold addresses: where this node listens, what it is reached
// at, whom it joins and asks.
#pragma once

#include "deploy/agent/config/agent_config.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

messages::result<void> take_addresses(const messages::Config& from, agent_config& to);

}  // namespace troupe::agent
