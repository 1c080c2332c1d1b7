// What readers on every thread must know of Raft without asking it by a message: whether this
// server may answer a default read now. Written by the Raft group alone; read by all.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "actors/cluster_view/state_space.hpp"
#include "actors/runtime/elapsed_clock.hpp"
#include "actors/runtime/latest.hpp"
#include "messages/cluster/history.hpp"

namespace troupe::actors {

class seen_state;
std::shared_ptr<seen_state> make_seen_state();

class leadership {
 public:
  using clock = elapsed_clock;

  explicit leadership(std::shared_ptr<seen_state> of_node = make_seen_state())
      : seen_(std::move(of_node)) {}
  seen_state& seen() const { return *seen_; }
  state_space& space() { return space_; }
  const state_space& space() const { return space_; }

  // -- written by raft_peer ------------------------------------------------

  // Reads are leased until then; min(): they are not. Only set once an entry of the own term is
  // applied, so that the state holds everything that was ever acknowledged.
  void grant_lease(clock::time_point until) { lease_until_.store(until); }
  // Empty: none is known.
  void leader_is(std::string id) {
    const bool known = !id.empty();
    leader_.store(known ? std::make_shared<const std::string>(std::move(id)) : nullptr);
    leader_known_.store(known);
  }
  // When the state last held every committed write; max(): it does until further notice.
  void set_current_at(clock::time_point when) { current_at_.store(when); }
  void leads(bool does) {
    if (does)
      ++times_won_;
    leads_.store(does);
  }
  void applied(std::uint64_t index) { applied_.store(index); }
  // After the write has become visible.
  void set_shown_index(std::uint64_t index) { shown_index_.store(index); }
  void set_behind(bool is_so) { is_behind_.store(is_so, std::memory_order_relaxed); }
  void cluster_id_is(std::uint64_t id) { cluster_id_.store(id); }
  void set_generation(std::uint64_t generation) { generation_.store(generation); }
  void set_complete(bool is_so) { is_complete_.store(is_so); }
  // Before the write becomes visible.
  void set_policy_index(std::uint64_t index) { policy_index_.store(index); }
  // After the write has become visible.
  void set_facts(const messages::history_facts& facts) {
    const std::lock_guard lock(facts_mutex_);
    facts_ = facts;
  }
  // What the other servers are about to be told is committed, so that they may show it.
  void announces(std::uint64_t index) { announced_.store(index); }

  // -- written by the node ---------------------------------------------------

  void set_stopping() { is_stopping_.store(true); }
  void set_abstains(bool is_so) { abstains_.store(is_so); }
  void set_has_rival(bool is_so) { has_rival_.store(is_so); }

  // -- read by anybody -------------------------------------------------------

  // Ask only after the read transaction has begun: then what the transaction shows was current at
  // some moment of the request (dissertation 6.4.1).
  bool lease_is_valid(clock::time_point now = clock::now()) const {
    return now < lease_until_.load();
  }
  // Whether a read transaction that begins now shows all that another server may have shown before:
  // those may apply an entry sooner than the leader.
  bool shows_all() const {
    const auto announced = announced_.load();  // first: what is applied only grows
    return applied_.load() >= announced;
  }
  bool is_stopping() const { return is_stopping_.load(); }
  bool leads() const { return leads_.load(); }
  // A lease of another leadership says nothing of a transaction that began before it.
  std::uint64_t times_won() const { return times_won_.load(); }
  bool leader_known() const { return leader_known_.load(); }
  // Null: none is known.
  std::shared_ptr<const std::string> leader() const { return leader_.load(); }
  std::uint64_t applied_index() const { return applied_.load(); }
  // The applied index on the scale of X-Consul-Index, which a restore may put ahead of the log.
  std::uint64_t shown_index() const { return shown_index_.load(); }
  // A follower that is seconds behind its leader: a read would wait that long here.
  bool is_behind() const { return is_behind_.load(std::memory_order_relaxed); }
  // 0: the cluster has none yet.
  std::uint64_t cluster_id() const { return cluster_id_.load(); }
  messages::history_id history() const { return {cluster_id(), generation()}; }
  std::uint64_t generation() const { return generation_.load(); }
  // False while the server replays or refetches: its state may lack what it has served before.
  bool is_complete() const { return is_complete_.load(); }
  // Of the last applied write that may have revoked access, on the scale of shown_index().
  std::uint64_t policy_index() const { return policy_index_.load(); }
  messages::history_facts facts() const {
    const std::lock_guard lock(facts_mutex_);
    return facts_;
  }
  // True only at a confirmed leader.
  bool never_committed(std::uint64_t log_index) const {
    return lease_is_valid() && log_index > announced_.load() && log_index > applied_.load();
  }
  // It neither votes nor campaigns, since a recovery may have superseded its cluster.
  bool abstains() const { return abstains_.load(); }
  // A server of another history is in the pool.
  bool has_rival() const { return has_rival_.load(); }

  // The lag of the state. It grows by itself, so also while the raft_peer is blocked.
  std::chrono::milliseconds last_contact(clock::time_point now = clock::now()) const {
    const auto current_at = current_at_.load();
    if (current_at >= (leads() ? now - messages::leader_lag_ignored : now))
      return std::chrono::milliseconds{0};
    return std::chrono::duration_cast<std::chrono::milliseconds>(now - current_at);
  }

 private:
  std::shared_ptr<seen_state> seen_;
  std::atomic<clock::time_point> lease_until_{clock::time_point::min()};
  std::atomic<clock::time_point> current_at_{clock::time_point::max()};
  std::atomic<bool> leads_{false};
  std::atomic<bool> is_behind_{false};
  std::atomic<std::uint64_t> times_won_{0};
  std::atomic<bool> leader_known_{false};  // of its own: looked at by every read
  latest<std::string> leader_;
  std::atomic<std::uint64_t> applied_{0};
  std::atomic<std::uint64_t> shown_index_{0};
  std::atomic<std::uint64_t> announced_{0};
  std::atomic<std::uint64_t> cluster_id_{0};
  std::atomic<std::uint64_t> generation_{0};
  std::atomic<std::uint64_t> policy_index_{0};
  std::atomic<bool> is_complete_{true};
  mutable std::mutex facts_mutex_;
  messages::history_facts facts_;
  std::atomic<bool> abstains_{false};
  std::atomic<bool> has_rival_{false};
  state_space space_;
  std::atomic<bool> is_stopping_{false};
};

}  // namespace troupe::actors
