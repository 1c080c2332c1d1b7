// The permissions of an agent's own request: its token's, its certificate's, and what is tolerated
// while tokenless agents are allowed. router/agent_requests decides which requests count as such.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "actors/authorization/authorize.hpp"
#include "actors/authorization/noted_refusals.hpp"

namespace troupe::actors::tokens {

using refusal_sink = std::function<void(messages::AclRefusal)>;

// Adds to `list`, the log and the metric.
refusal_sink note_tolerated(std::shared_ptr<noted_refusals> list,
                            std::function<std::int64_t()> unix_now_ns);
// Lets `who` pass within `bounds`, and reports each permission that it lacks.
void tolerate(caller& who, std::shared_ptr<const messages::acl::permissions> bounds,
              const std::string& agent, refusal_sink report);

struct agent_credentials {
  messages::OtherNode agent;
  bool is_remote = false;  // of another datacenter
  caller_ptr token;        // null: unknown or expired
};

// Whether the certificate is verified and names the agent that presents it.
bool has_node_identity(const messages::OtherNode& agent);

// `tolerated` is told what passes without a permission. Unset: tokenless agents are denied.
caller_ptr agent_caller(const agent_credentials& credentials, refusal_sink tolerated);

}  // namespace troupe::actors::tokens
