// What the registry last saw of this node in the catalog, to decide whether a response shows a
// change by another writer. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "actors/agent/registry/local_state.hpp"
#include "actors/rpc/freshness.hpp"

namespace troupe::actors {

class seen_catalog {
 public:
  // An index may go back, and this read is newer than all before it.
  void begin_read() { health_read_at_ = 0; }
  void note_read(const local_state& state, const std::string& node_id,
                 const messages::HealthChecks& catalog, const messages::NodeServices& services);
  void note_seen(const local_state& state, const messages::HealthChecks& catalog);
  // The same rows would now mean that the write was undone.
  void note_write() { watched_digest_.clear(); }
  // False: a newer response has already shown the node's health.
  bool advance_health_index(const messages::QueryMeta& meta);

  // Whether it is from the same history and restore as the last read.
  bool has_same_origin(const messages::QueryMeta& meta) const;
  // Whether the node was registered anew, or its checks are not as they were sent.
  bool shows_change(const local_state& state, const messages::HealthChecks& catalog) const;
  const std::string& digest() const { return watched_digest_; }
  bool was_read() const { return was_read_; }
  // The catalog has this name under another node ID.
  bool name_is_taken() const { return name_is_taken_; }

 private:
  std::string watched_digest_;  // of the checks at the watch's index; empty after a write
  state_position origin_;       // the history and last restore of the state that was read last
  std::uint64_t health_read_at_ = 0;
  std::uint64_t seen_join_index_ = 0;
  std::set<std::string> seen_checks_;  // with ACLs: those in the last answer of the catalog
  bool was_read_ = false;
  bool name_is_taken_ = false;
};

}  // namespace troupe::actors
