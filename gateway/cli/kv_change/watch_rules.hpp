// What -watch-service expects of a service, and what it makes of each observation. Pure.
//
// Invariant: a watch passes only if each service ends with as many healthy instances as it had
// before the first change that is still unverified, less those tolerated; with at least one; and
// without an outage.
#pragma once

#include <cstdint>
#include <string>

#include "messages/kv/kv_history.pb.h"

namespace troupe::gateway::cli {

// The instances in one datacenter. Those on a failed node or in maintenance are only `registered`.
struct service_health {
  std::uint64_t registered = 0;
  std::uint64_t unchecked = 0;  // they have no check of their own
  std::uint64_t healthy = 0;
  std::uint64_t failing = 0;
};

struct watch_start {
  const messages::KvWatchedService* recorded = nullptr;  // by an earlier run that did not pass
  bool resumes = false;                                  // that run's change is the one to verify
  bool follows_undo = false;                             // that run's change was undone
  bool lacks_baseline = false;  // an earlier run may have made the change, and left no record
  std::uint64_t tolerated = 0;
};

class service_watch {
 public:
  service_watch(const std::string& name, const service_health& now, const watch_start& start);

  const messages::KvWatchedService& goal() const { return goal_; }
  std::uint64_t healthy() const { return last_.healthy; }
  std::uint64_t failing() const { return last_.failing; }
  bool has_enough() const { return healthy() >= floor_; }

  // False: the watch has failed.
  bool observe(const service_health& now, bool is_last);
  // After a failure. A fix that did no harm stays, since its undo would restore a known fault.
  bool calls_for_undo() const;

 private:
  messages::KvWatchedService goal_;
  std::uint64_t floor_ = 1;
  std::uint64_t before_ = 0;  // healthy instances before the change; 0: unknown
  std::uint64_t tolerated_ = 0;
  service_health last_;
  bool follows_undo_ = false;
  bool has_reached_floor_ = false;
};

}  // namespace troupe::gateway::cli
