// What a server concludes from the Raft status of the servers in its pool. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "actors/cluster_view/history/history_core.hpp"
#include "actors/telemetry/conditions.hpp"
#include "messages/cluster/raft.pb.h"

namespace troupe::actors::cluster_monitor {

struct surveyed_server {
  std::string id;
  std::string node;
  messages::RaftStatus status;

  messages::history_id history() const { return {status.cluster_id(), status.generation()}; }
  history::report report() const;
  bool is_new() const {
    return history() == messages::history_id() && status.last_log_index() == 0;
  }
};

using surveyed_list = std::vector<const surveyed_server*>;

struct server_survey {
  surveyed_server own;
  std::vector<surveyed_server> others;  // that responded

  history::role role() const;
  bool is_foreign(const surveyed_server& other) const;
  surveyed_list own_cluster() const;
  // The servers of each other cluster, sorted by name.
  std::map<messages::history_id, surveyed_list> foreign() const;
  bool is_configured(const std::string& id) const;
  bool is_voter(const std::string& id) const;
  std::vector<condition> conditions() const;
  // For a leader: a server of the same history that leads too, or has writes that it lacks. Null:
  // none.
  const surveyed_server* diverged() const;
  bool quorum_lacks_space() const;
  // The largest state that the volumes of a quorum have room for.
  std::uint64_t quorum_state_limit() const;
  // For a leader that is low on space, or soon will be; empty: none.
  std::string successor_with_space() const;
};

// The functions below take the responding servers of two clusters, at least one of each.

// Whether `other` is a later recovery of `one`, which is not known to have kept running meanwhile.
bool is_superseded(const surveyed_list& one, const surveyed_list& other);

struct entry_count {
  std::uint64_t count = 0;
  bool is_upper_bound = false;  // it is unknown where the logs parted
};
// The log entries that `one` has and `other` lacks. It is an estimate, because a recovery also
// keeps entries that the former quorum may have overwritten.
entry_count unshared_entries(const surveyed_list& one, const surveyed_list& other);

}  // namespace troupe::actors::cluster_monitor
