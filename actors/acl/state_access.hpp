// Access control on a server: looks tokens up in its own copy of the state.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "actors/acl/access_metrics.hpp"
#include "actors/acl/agent_caller.hpp"
#include "actors/acl/local_rules.hpp"
#include "actors/authorization/caller_cache.hpp"
#include "actors/authorization/primary_tokens.hpp"
#include "actors/authorization/token_relay.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::actors::tokens {

struct server_acl_options {
  bool allow_tokenless_agents = false;                // as configured; the state may override it
  std::shared_ptr<primary_tokens> from_primary = {};  // null in the primary datacenter
  // Whether an unknown token is accepted now, because the primary is unreachable. Unset: never.
  std::function<bool()> allows_when_cut_off = {};
  // While it is false, stored tokens are neither accepted nor denied.
  std::function<bool()> is_state_complete = [] { return true; };
  // A new server that knows no cluster yet applies the default policy to requests without a token,
  // so that it can be told to join one.
  std::function<bool()> awaits_first_cluster = [] { return false; };
  const leadership* server = nullptr;
};

class state_access final : public access_control, public token_relay {
 public:
  // `state` outlives it.
  state_access(const storage::environment* state, local_rules rules,
               server_acl_options options = {});

  messages::result<caller_ptr> find(const messages::RequestContext& asked) override;
  bool lists_need_permission() const override { return rules_.lists_need_permission; }
  bool is_local_token(const std::string& accessor) override;
  const storage::environment* state() const override { return state_; }
  bool needs_resolution(const std::string& secret) override;
  void complete(const messages::RequestContext& context, messages::AclRights& rights) override;
  messages::AclRefusals refusals() const override;
  bool needs_relay(const messages::RequestContext& context) override;
  void on_relayed(const std::string& secret, const messages::AclRights& rights) override;

  // Whether the peer's RPC connections are rejected.
  bool is_revoked(const messages::OtherNode& peer) const;
  // Changes with every ACL write.
  std::uint64_t generation() const { return tokens_.generation(); }

  // Called by the state machine after an ACL write, and when the state becomes complete.
  void changed();

 private:
  messages::result<caller_ptr> find_token(const std::string& presented);
  messages::result<caller_ptr> find_agent(const messages::RequestContext& context);
  messages::result<caller_ptr> look_up(const std::string& secret);
  void add_primary_token(const std::string& secret, messages::AclRights& rights) const;
  bool can_decide(const messages::RequestContext& asked) const;
  bool allows_tokenless_agents() const;
  bool has_expired(const caller& who) const;

  const storage::environment* state_;
  local_rules rules_;
  server_acl_options options_;
  caller_cache tokens_;  // by secret
  caller_cache agents_;  // by identity and secret
  std::shared_ptr<noted_refusals> tolerated_ = std::make_shared<noted_refusals>();
  refusal_sink note_tolerated_ = note_tolerated(tolerated_, rules_.unix_now_ns);
  access_metrics metrics_{process_metrics()};
  relayed_tokens relayed_;
  subscription primary_changes_;
};

}  // namespace troupe::actors::tokens
