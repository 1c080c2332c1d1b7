// The permissions of an agent's own request: its token's, its certificate's, and what is tolerated
// while tokenless agents are allowed. router/agent_requests decides which requests count as such.
#pragma once

#include <functional>
#include <string>

#include "actors/runtime/authorize.hpp"

namespace troupe::actors::tokens {

struct agent_credentials {
  messages::OtherNode agent;
  bool is_remote = false;  // of another datacenter
  caller_ptr token;        // null: unknown or expired
};

// Whether the certificate is verified and names the agent that presents it.
bool has_node_identity(const messages::OtherNode& agent);

// `tolerated` is told what passes without a permission. Unset: tokenless agents are denied.
caller_ptr agent_caller(const agent_credentials& credentials,
                        std::function<void(messages::AclRefusal)> tolerated);

}  // namespace troupe::actors::tokens
