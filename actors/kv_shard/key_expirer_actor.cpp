#include "actors/kv_shard/key_expirer_actor.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <caf/actor_clock.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster_view/state_changes.hpp"
#include "actors/cluster_view/state_space.hpp"
#include "actors/kv_shard/expiry_core.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/command.pb.h"
#include "messages/go_compat/go_quote.hpp"
#include "messages/kv/kv_change.hpp"
#include "messages/limits.hpp"
#include "messages/limits/kv.hpp"
#include "storage/change_set.hpp"
#include "storage/kv/read_kv.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/tracking_rows.hpp"
#include "storage/lmdb/checked_read.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::actors::expiry {

namespace {

// Above the hold timeout, after which the raft_peer answers a request without a leader.
constexpr std::chrono::seconds answer_margin{3};

class key_expirer_state : public actor_state<key_expirer_actor> {
 public:
  static constexpr const char* name = "key_expirer";

  using actor_state::actor_state;

  key_expirer_actor::behavior_type start() {
    self_->send(node_.state_machine, subscription_to({storage::topics::key_ends}));
    self_->on_leadership([this] { on_leadership(); });
    return {
        // From the state machine.
        [this](const m::ChangeSet& change) { on_change(change); },
    };
  }

 private:
  void on_leadership() {
    failures_.on_success();
    if (self_->leads())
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

  void look_if_due() {
    if (core_.begin(now()))
      look();
    tick_.fire_by(core_.next_look());
  }

  void look() {
    const auto unix_now = node_.unix_now_ns();
    storage::ended_keys ended;
    std::int64_t trim_at = 0;
    std::vector<m::KvTrackingWrite> purges;
    auto found = storage::checked_read(*node_.state, [&](const auto& txn) {
      trim_at = storage::next_history_trim(txn);
      // Otherwise the delete of a tracked tree would free nothing.
      if (node_.leads != nullptr && node_.leads->space().is_nearly_full())
        purges = storage::oversized_history_purges(txn);
      return storage::read_ended_keys(txn, unix_now, m::limits::key_ends_at_once);
    });
    if (found) {
      ended = *std::move(found);
    } else {
      purges.clear();
      log::error("kv: failed to read expired keys: {}", found.error().detail);
      failures_.on_failure("Deleting expired keys", found.error(), m::limits::key_end_retry_max);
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

  void propose(m::Propose proposal) {
    self_->request(node_.raft_peer, node_.hold_timeout + answer_margin, std::move(proposal))
        .then(self_->in_term([this](const m::CommandResult&) {
          core_.deleted(now());
          failures_.on_success();
          look_if_due();
        }),
              self_->in_term([this](const caf::error& why) {
                if (core_.failed(now())) {
                  log::warn("kv: failed to delete expired keys, will retry: {}", text_of(why));
                  failures_.on_failure("Deleting expired keys", from_caf(why),
                                       m::limits::key_end_retry_max);
                }
                look_if_due();
              }));
  }

  expiry_core core_;
  failure_streak failures_{*node_.conditions};
  timer tick_{*self_, [this] { look_if_due(); }};
};

}  // namespace

key_expirer_actor start(const node_context& node) {
  return node.own(spawn_state<key_expirer_state>(node));
}

}  // namespace troupe::actors::expiry
