// Decides which members the leader reconciles with the catalog next, and with which commands. Pure.
//
// It mirrors the gossip pool from its events, so an event costs the same at any size. Members that
// have changed go ahead of the periodic round, which finds what others have changed in the catalog.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "actors/cluster/leader/heard_members.hpp"
#include "actors/cluster/leader/node_names.hpp"
#include "actors/runtime/latest.hpp"
#include "messages/cluster/consul_member.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors {

struct reconcile_options {
  // A member that left and writes again may be back before gossip says so: no second removal
  // sooner.
  std::chrono::nanoseconds removal_pause = std::chrono::seconds{5};
  hearing_options hearing;
  bool keeps_saved_health = false;  // in a drill, no other node is in the pool
  // Whether this member is a server of another cluster.
  std::function<bool(const std::string& node)> is_foreign;
  // From the servers' reports. A round must follow a change.
  std::shared_ptr<const latest<messages::consul_verdicts>> consul_verdicts;
};

struct member_update {
  std::string name;
  std::vector<messages::Command> steps;  // to propose one after the other
};

class member_reconciler {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::size_t updates_in_flight_max = 16;
  static constexpr std::size_t reads_per_call_max = 256;  // the longest that an event waits

  member_reconciler(reconcile_options options, messages::Node self, time_point start);

  // Also on followers, which queue nothing.
  void take(const messages::MemberEvent& event, time_point now);
  void set_self(messages::Node self);
  void on_restore(time_point now) { heard_.on_restore(now); }
  // Drops all work, until the next round.
  void stop() { work_.reset(); }

  // `serf_health`: all of the catalog, read once this leader has applied its predecessors' writes.
  void begin_round(const messages::HealthChecks& serf_health);
  // When nodes that the pool has never listed need another round.
  time_point next_round(time_point now) const { return heard_.next_change(now); }

  // When next() has something to do; max(): not before another call.
  time_point next_due() const;
  // Report each one's outcome. A member whose rows cannot be read is a failure, and ends the call.
  std::vector<member_update> next(const storage::read_transaction& catalog, time_point now);
  void on_outcome(const std::string& name, bool succeeded);

  bool has_failures() const { return work_ && !work_->failing.empty(); }
  void retry_failures();

 private:
  struct work {
    std::deque<std::string> changed;
    std::unordered_set<std::string> queued;  // the names in `changed`
    std::vector<std::string> round;
    std::unordered_map<std::string, bool> in_flight;  // true: it has changed again
    std::unordered_set<std::string> failing;
    std::unordered_map<std::string, time_point> paused_until;
    std::deque<std::pair<time_point, std::string>> pause_ends;  // earliest first

    void mark_changed(const std::string& name);
    bool has_next() const;
    std::string pop();
    bool begin_removal(const std::string& name, time_point pause_end);
    void end_pauses(time_point now);
  };

  void take_member(const messages::Member& member, bool is_reaped);
  std::optional<messages::Member> member_of(const std::string& name, const member_rows& rows,
                                            time_point now) const;
  std::optional<std::string> rejection_of(const messages::Member& member,
                                          const member_rows& rows) const;

  reconcile_options options_;
  messages::Node self_;
  heard_members heard_;
  std::unordered_map<std::string, messages::Member> members_;
  node_names names_;
  std::unordered_set<std::string> serving_consul_;  // live servers
  std::optional<work> work_;                        // only on a leader that has caught up
};

}  // namespace troupe::actors
