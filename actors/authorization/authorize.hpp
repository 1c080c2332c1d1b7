// Who asks, and whether they may: the one place where a permission is asked for. A node without
// access control has no access_control, and everybody may do everything.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "actors/runtime/change_listeners.hpp"
#include "messages/acl/acl.pb.h"
#include "messages/acl/permissions.hpp"
#include "messages/common.pb.h"
#include "messages/result.hpp"

namespace troupe::storage {
class environment;
}

namespace troupe::actors {

using messages::acl::access;
using messages::acl::resource;

struct caller {
  std::string accessor;  // of the token that was shown; empty: none, or a node's own work
  messages::acl::permissions may;
  std::int64_t expires_at_ns = 0;  // since 1970; 0: never
  // Equal for all who are shown the same, whatever their tokens; empty: like nobody else.
  std::string rights = {};
  // The node whose certificate made this request: it sees all of its own services and checks.
  std::string reads_node = {};
  std::string person = {};  // who has got the token by an OIDC login
};
using caller_ptr = std::shared_ptr<const caller>;

// Thread-safe. Subscribers are notified after some caller's permissions may have changed, but not
// when a token expires.
class access_control : public change_listeners {
 public:
  virtual ~access_control() = default;

  // Fails with errc::forbidden for a token that is unknown here.
  virtual messages::result<caller_ptr> find(const messages::RequestContext& asked) = 0;
  // False on a client agent as long as neither it nor its servers have ACLs enabled.
  virtual bool enabled() const { return true; }
  // A server's state, for permissions that depend on stored rows. Null on a client agent.
  virtual const storage::environment* state() const { return nullptr; }
  // Whether find() cannot know the token until the router has asked the primary datacenter.
  virtual bool needs_resolution(const std::string& /*secret*/) { return false; }
  // Adds what the state does not hold: the settings, and a token resolved at the primary.
  virtual void complete(const messages::RequestContext& /*context*/,
                        messages::AclRights& /*rights*/) {}

  // Whether whoever lists keys needs a permission of its own; else they see what they may read.
  virtual bool lists_need_permission() const { return false; }
  // Whether a token is of this datacenter alone.
  virtual bool is_local_token(const std::string& /*accessor*/) { return false; }
  // While nobody is refused: who would have been.
  virtual messages::AclRefusals refusals() const { return {}; }

  // A client agent knows only what it was told of a token; whoever brings in a request from outside
  // asks a server first.
  virtual bool wants_to_be_told() const { return false; }
  // A client agent's effective default policy.
  virtual bool default_allow() const { return true; }
};
using access_rules = std::shared_ptr<access_control>;

// Whether they showed a token.
bool is_named(const caller& who);

// A request's asker, and what is to be known beside the request.
struct asking {
  const caller& by;
  access_control& facts;
};

messages::failure denied(const caller& who, resource of, std::string_view name, access wanted);

messages::result<void> authorize(const caller& who, resource of, std::string_view name,
                                 access wanted);
inline messages::result<void> authorize(const access_rules& rules,
                                        const messages::RequestContext& asked, resource of,
                                        std::string_view name, access wanted) {
  if (!rules)
    return {};
  const auto who = rules->find(asked);
  return who ? authorize(**who, of, name, wanted) : messages::result<void>(who.error());
}

// Whether the token is any, for a list of which whoever asks sees what they may.
inline messages::result<void> identify(const access_rules& rules,
                                       const messages::RequestContext& asked) {
  const auto who = rules ? rules->find(asked) : messages::result<caller_ptr>(nullptr);
  return who ? messages::result<void>() : messages::result<void>(who.error());
}

// Whoever asks, as one of all who are shown the same.
class audience {
 public:
  // Unset: their answer is theirs alone.
  static std::optional<audience> of(const access_rules& rules,
                                    const messages::RequestContext& asked);
  // Empty: there is no access control.
  std::string_view rights() const { return who_ ? who_->rights : std::string_view(); }
  // Rights change on other threads: only if they have not is what was shown meanwhile for all of
  // them.
  bool still_has(const access_rules& rules, const messages::RequestContext& asked) const;

 private:
  caller_ptr who_;
};

// The unrestricted caller for internal requests of this agent and of the servers of `datacenter`,
// which is this node's. Null for every other request.
caller_ptr own_work(const messages::RequestContext& asked, std::string_view datacenter);
// The secret that an API caller or an agent presents; empty: anonymous.
inline const std::string& presented_token(const messages::RequestContext& context) {
  return context.this_node() || context.has_other_node() ? context.agent_token() : context.token();
}

caller_ptr caller_with(const messages::AclRights& rights, bool allowed_otherwise);
// Of a token that nobody knows.
messages::failure unknown_token(bool bootstrapped);

}  // namespace troupe::actors
