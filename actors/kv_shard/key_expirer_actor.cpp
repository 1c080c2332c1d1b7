#include "actors/kv_shard/key_expirer_actor.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <caf/actor_clock.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster_view/state_changes.hpp"
#include "actors/kv_shard/expiry_core.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/next_tick.hpp"
#include "actors/runtime/spawn_metered.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/command.pb.h"
#include "messages/go_compat/go_quote.hpp"
#include "messages/kv/kv_change.hpp"
#include "messages/limits/kv.hpp"
#include "storage/change_set.hpp"
#include "storage/kv/read_kv.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/tracking_rows.hpp"
#include "storage/lmdb/checked_read.hpp"

namespace troupe::actors::expiry {

namespace {

// Above the hold timeout, after which the raft_peer answers a request without a leader.
constexpr std::chrono::seconds answer_margin{3};

class key_expirer_state {
 public:
  using pointer = key_expirer_actor::stateful_pointer<key_expirer_state>;
  static constexpr const char* name = "key_expirer";

  explicit key_expirer_state(pointer self) : self_(self) {}

  key_expirer_actor::behavior_type start(key_expirer_needs needs) {
    needs_ = std::move(needs);
    self_->send(needs_.state_machine, subscription_to({storage::topics::key_ends}));
    self_->send(needs_.raft_peer, m::SubscribeToLeadership{});
    return {
        // From the raft_peer.
        [this](const m::LeadershipChanged& change) { on_leadership(change); },
        // From the state machine.
        [this](const m::ChangeSet& change) { on_change(change); },
        // From its own timer.
        [this](const m::ExpiryTick&) { on_tick(); },
    };
  }

 private:
  void on_leadership(const m::LeadershipChanged& change) {
    if (change.is_leader() == core_.leads() && change.term() == term_)
      return;
    term_ = change.term();
    if (change.is_leader())
      core_.lead(now());
    else
      core_.follow();
    look_if_due();
  }

  // Topics come sorted.
  void on_change(const m::ChangeSet& change) {
    if (!change.everything() && !std::binary_search(change.topics().begin(), change.topics().end(),
                                                    storage::topics::key_ends))
      return;
    core_.changed(now());
    look_if_due();
  }

  void on_tick() {
    tick_.came(now());
    look_if_due();
  }

  void look_if_due() {
    if (core_.begin(now()))
      look();
    tick_.send_at(self_, core_.next_look());
  }

  void look() {
    const auto unix_now = needs_.unix_now_ns();
    storage::ended_keys ended;
    std::int64_t trim_at = 0;
    std::vector<m::KvTrackingWrite> purges;
    auto found = storage::checked_read(*needs_.state, [&](const auto& txn) {
      trim_at = storage::next_history_trim(txn);
      // Otherwise the delete of a tracked tree would free nothing.
      if (needs_.space != nullptr && needs_.space->is_nearly_full())
        purges = storage::oversized_history_purges(txn);
      return storage::read_ended_keys(txn, unix_now, m::limits::key_ends_at_once);
    });
    if (found) {
      ended = *std::move(found);
    } else {
      purges.clear();
      log::error("kv: failed to read expired keys: {}", found.error().detail);
      ended.next = unix_now + nanoseconds(m::limits::key_end_retry_max).count();
    }
    const bool trims = found && trim_at != 0 && trim_at <= unix_now;
    if (trim_at > unix_now && (ended.next == 0 || trim_at < ended.next))
      ended.next = trim_at;
    core_.found(ended.keys.size() + purges.size() + (trims ? 1 : 0),
                ended.next == 0 ? std::nullopt : std::optional(nanoseconds(ended.next - unix_now)),
                now());
    for (auto& each : ended.keys)
      remove(std::move(each));
    for (auto& each : purges)
      purge_history(std::move(each));
    if (trims)
      trim_history();
  }

  void purge_history(m::KvTrackingWrite purge) {
    log::warn(
        "kv: the state is nearly full, so a change that exceeds the history's limit is purged: "
        "prefix={}",
        m::go_quote(purge.prefix()));
    auto proposal = as_this_node<m::Propose>();
    *proposal.mutable_command()->mutable_kv_tracking() = std::move(purge);
    propose(std::move(proposal));
  }

  void trim_history() {
    auto proposal = as_this_node<m::Propose>();
    proposal.mutable_command()->mutable_kv_history_trim();
    propose(std::move(proposal));
  }

  void remove(storage::ended_key ended) {
    auto proposal = as_this_node<m::Propose>();
    auto& write = *proposal.mutable_command()->mutable_kv();
    write.set_verb(m::KvWrite::DELETE_CAS);
    write.mutable_entry()->set_key(std::move(ended.key));
    write.mutable_entry()->set_modify_index(ended.modify_index);
    proposal.mutable_author()->set_cause(std::string(m::kv_change_kinds::expiry));
    propose(std::move(proposal));
  }

  // Answers to what an earlier leadership asked no longer count.
  void propose(m::Propose proposal) {
    self_->request(needs_.raft_peer, needs_.hold_timeout + answer_margin, std::move(proposal))
        .then(
            [this, asked_in = term_](const m::CommandResult&) {
              if (asked_in == term_)
                core_.deleted(now());
              look_if_due();
            },
            [this, asked_in = term_](const caf::error& why) {
              if (asked_in != term_)
                return;
              if (core_.failed(now()))
                log::warn("kv: failed to delete expired keys, will retry: {}", text_of(why));
              look_if_due();
            });
  }

  time_point now() const { return self_->clock().now(); }

  pointer self_;
  key_expirer_needs needs_;
  expiry_core core_;
  std::uint64_t term_ = 0;
  next_tick<m::ExpiryTick> tick_;
};

}  // namespace

key_expirer_actor spawn_key_expirer(caf::actor_system& system, key_expirer_needs needs) {
  return spawn_metered(system, [needs = std::move(needs)](key_expirer_state::pointer self) mutable {
    return self->state.start(std::move(needs));
  });
}

}  // namespace troupe::actors::expiry
