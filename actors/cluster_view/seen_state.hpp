// What this node has seen of each datacenter's state. Every RPC response updates it, and every
// request carries it, so no consumer is served a state from before a revocation that the node has
// seen, or that of a history which it does not follow. Thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "actors/cluster_view/history/history_core.hpp"
#include "actors/rpc/freshness.hpp"
#include "actors/runtime/elapsed_clock.hpp"

namespace troupe::messages {
class SeenState;    // NOLINT(readability-identifier-naming): Protobuf's name
class ServerState;  // NOLINT(readability-identifier-naming)
}  // namespace troupe::messages

namespace troupe::actors {

class leadership;

class seen_state {
 public:
  using clock = elapsed_clock;

  // Forgets everything. `own_server` is null on a client agent, and lives until the next reset.
  void reset(const std::string& datacenter, const leadership* own_server,
             std::chrono::milliseconds election_wait = history::default_election_wait,
             history::settings own = {});
  // A copy, since a server's Raft starts before the first reset.
  history::settings settings() const;
  // From the last run.
  void restore(const std::string& datacenter, history::memory stored);
  // From the server with that ID.
  void note(const std::string& datacenter, const messages::ServerState& state,
            const std::string& server, clock::time_point now = clock::now());
  // That server is next asked after `pause`, for which a current report of it stays valid. Only a
  // new report can lengthen the time that was granted.
  void expect_report(const std::string& server, std::chrono::nanoseconds pause,
                     clock::time_point now = clock::now());
  // For a frame to a server that last reported the history `theirs`.
  void describe(const std::string& datacenter, messages::history_id theirs,
                messages::SeenState& out);

  // The operator's override. A server cannot leave its own cluster this way.
  void forget(const std::string& datacenter);

  // Runs `work` on a datacenter's core, under the lock.
  template <class Work>
  auto with_core(const std::string& datacenter, Work work) {
    const std::lock_guard lock(mutex_);
    return work(core_of(datacenter));
  }
  std::map<std::string, history::history_core> cores() const;
  history::instant instant_of(clock::time_point time) const;
  std::uint32_t epoch(const std::string& datacenter) const;

  // Of a server: see history::report.
  std::vector<messages::history_id> ran_beside(std::uint64_t claim);

  // Of a server without a leader: the ID of a current server, valid for a moment. Empty: none.
  void set_relay(const std::string& id);
  std::string relay() const;

  // Of a server: the newest state of another local server from which it has served a read.
  std::uint64_t relayed_index() const { return relayed_index_.load(); }
  // How old the node's knowledge of its own datacenter is; 0 while it is current.
  std::chrono::milliseconds age(clock::time_point now = clock::now()) const;
  // The index that its own datacenter has reached; 0: unknown.
  std::uint64_t current_index() const;

 private:
  struct source {
    clock::time_point current_at;
    clock::time_point valid_until;
    bool is_new = true;  // no pause was granted for it yet
  };

  void update_validity(clock::time_point now);
  history::history_core make_core(const std::string& datacenter, history::memory stored) const;
  history::history_core& core_of(const std::string& datacenter);

  mutable std::mutex mutex_;
  std::string datacenter_;
  std::map<std::string, history::history_core> cores_;
  std::chrono::milliseconds election_wait_ = history::default_election_wait;
  history::settings settings_;
  std::string relay_;
  clock::time_point relay_until_;
  bool has_heard_ = false;
  std::map<std::string, source> sources_;  // servers whose last report is valid
  std::atomic<std::chrono::nanoseconds> unix_offset_{};
  std::atomic<std::uint64_t> shown_index_{0};
  std::atomic<std::uint64_t> relayed_index_{0};
  std::atomic<const leadership*> own_server_{nullptr};
  std::atomic<clock::time_point> current_at_{};
  std::atomic<clock::time_point> current_until_{clock::time_point::max()};
};

history::report report_of(const messages::ServerState& state);

// A server's side.
state_position applied_position(const leadership& server);
bool is_outdated(const leadership& server);
// It is outdated, but can forward reads to its leader or a relay.
bool lags_behind_leader(const leadership& server);
void describe_state(const leadership& server, messages::ServerState& out);
messages::failure outdated_failure();

}  // namespace troupe::actors
