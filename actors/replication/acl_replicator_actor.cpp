#include "actors/replication/acl_replicator_actor.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "actors/replication/replicator.hpp"
#include "actors/runtime/exceptions.hpp"
#include "actors/runtime/log.hpp"
#include "actors/runtime/own_request.hpp"
#include "messages/acl/replicated.hpp"

namespace troupe::actors::replication {

namespace {

class acl_replicator_state : public replicator<acl_replicator_state, acl_replicator_actor> {
 public:
  static constexpr const char* name = "acl_replicator";

  explicit acl_replicator_state(pointer self) : replicator(self) {}

  acl_replicator_actor::behavior_type start(acl_replicator_needs needs) {
    needs_ = std::move(needs);
    return work(needs_.raft_peer, needs_.state_machine);
  }

 private:
  friend replicator;

  const router_actor& router() const { return needs_.router; }

  void forget() {
    seen_ = 0;  // another leader may not have come as far
    ids_seen_ = 0;
    with_tokens_.reset();
    report([this](m::AclReplication& now) {
      now.Clear();
      now.set_enabled(true);
      now.set_running(leads());
      now.set_source_datacenter(needs_.primary);
      now.set_replication_type(needs_.token_replication.value_or(false) ? "tokens" : "policies");
    });
  }

  // Waits for the leader to set up ACLs: an anonymous token replicated before that would make a new
  // datacenter look like an upgraded one.
  void choose_type() {
    ask(as_this_node<m::AclNodeTrustQuery>(), [this](const m::AclNodeTrust& trust) {
      if (!trust.has_settings())
        return wait_for(follow_pause);
      with_tokens_ = needs_.token_replication.value_or(trust.settings().upgraded());
      report([this](m::AclReplication& now) {
        now.set_replication_type(*with_tokens_ ? "tokens" : "policies");
      });
      next();
    });
  }

  void next() {
    if (!with_tokens_)
      return choose_type();
    m::AclCopyQuery query;
    query.set_without_tokens(!*with_tokens_);
    query.mutable_context()->set_datacenter(needs_.primary);
    query.mutable_context()->set_token(needs_.token());
    query.set_after(seen_);
    query.mutable_options()->set_min_index(is_whole_ ? seen_ : 0);
    ask(std::move(query), [this](m::AclCopy& copy) { take_over(copy); });
  }

  void take_over(m::AclCopy& copy) {
    // Another state may have older rows.
    if (copy.meta().index() < seen_ || copy.meta().restored() != restored_) {
      restored_ = copy.meta().restored();
      seen_ = 0;
      is_whole_ = false;
      return next();
    }
    if (!*with_tokens_)  // a primary of 0.10.0 sends them regardless
      m::acl::remove_secret_tokens(copy);
    const bool is_whole = !copy.more();
    const auto up_to = is_whole ? std::max(copy.up_to(), copy.meta().index()) : copy.up_to();
    const auto ids = digest_of(copy);
    copy.clear_meta();
    if (copy.policies().empty() && copy.roles().empty() && copy.tokens().empty() &&
        ids == ids_seen_)
      return on_taken(up_to, is_whole);
    auto proposal = as_this_node<m::Propose>();
    proposal.mutable_command()->mutable_acl()->mutable_copied()->Swap(&copy);
    ask(std::move(proposal), [this, up_to, is_whole, ids](const m::CommandResult& outcome) {
      if (!outcome.error().empty())
        return fail(outcome.error());
      ids_seen_ = ids;
      on_taken(up_to, is_whole);
    });
  }

  void on_taken(std::uint64_t up_to, bool is_whole) {
    seen_ = up_to;
    is_whole_ = is_whole;
    if (succeed())
      log::info("acl: replication from {} has resumed", needs_.primary);
    if (!is_whole)
      return next();
    report([this](m::AclReplication& now) {
      now.set_replicated_index(seen_);
      now.set_replicated_role_index(seen_);
      now.set_replicated_token_index(*with_tokens_ ? seen_ : 0);
      now.set_last_success(needs_.unix_now_ns());
    });
    wait_for(follow_pause);
  }

  // What has gone changes nothing else.
  static std::size_t digest_of(const m::AclCopy& copy) {
    std::size_t digest = 0;
    for (const auto* ids : {&copy.policy_ids(), &copy.role_ids(), &copy.token_ids()}) {
      for (const auto& id : *ids)
        digest = digest * 31 + std::hash<std::string>{}(id);
    }
    return digest;
  }

  void fail(const std::string& why) {
    is_whole_ = false;
    report([&](m::AclReplication& now) {
      now.set_last_error(needs_.unix_now_ns());
      now.set_last_error_message(why);
    });
    if (is_new_cause(why))
      log::warn("acl: replication from {} with the agent token \"replication\" failed: {}",
                needs_.primary, why);
    wait_for(pause_after_failure());
  }

  template <class Change>
  void report(Change change) {
    auto next = std::make_shared<m::AclReplication>(*needs_.report->load());
    change(*next);
    needs_.report->store(std::move(next));
  }

  acl_replicator_needs needs_;
  std::uint64_t seen_ = 0;      // the primary's index up to which all is here
  std::uint64_t restored_ = 0;  // as that state says of itself
  bool is_whole_ = false;       // nothing was left for another message
  std::size_t ids_seen_ = 0;
  std::optional<bool> with_tokens_;  // unset: not chosen under this leadership yet
};

}  // namespace

acl_replicator_actor spawn_acl_replicator(caf::actor_system& system, acl_replicator_needs needs) {
  return system.spawn([needs = std::move(needs)](acl_replicator_state::pointer self) mutable {
    exceptions_are_fatal(*self);
    return self->state.start(std::move(needs));
  });
}

}  // namespace troupe::actors::replication
