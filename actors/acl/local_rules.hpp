// What an agent's own configuration says of access control, whatever servers know.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "actors/authorization/agent_tokens.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/authorization/noted_refusals.hpp"

namespace troupe::actors::tokens {

struct local_rules {
  std::string datacenter;
  std::string node;
  bool allows_otherwise = true;        // where no policy speaks
  bool lists_need_permission = false;  // of keys: `list`, and not `read` of each
  std::shared_ptr<const agent_tokens> own;
  std::function<std::int64_t()> unix_now_ns;
  std::shared_ptr<noted_refusals> noted;  // null: access control is in force
};

// Who shows a token that servers know.
caller_ptr known_caller(const local_rules& rules, const messages::AclRights& rights);
// Of a token that is unknown here, or that has ended: whoever shows it, if nobody is refused.
messages::result<caller_ptr> refused_or_noted(const local_rules& rules, messages::failure why);

// Who needs no look at any policy: a node's own work, and whoever shows this agent's recovery
// token. Null: somebody else.
caller_ptr known_without_policies(const local_rules& rules, const messages::RequestContext& asked);

}  // namespace troupe::actors::tokens
