// How far a result can be trusted: where in its cluster's history it was read, and how long ago.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <tuple>

#include "messages/common.pb.h"
#include "messages/result.hpp"

namespace troupe::actors {

// A restore raises every index, so only a quorum recovery starts a new generation.
struct state_position {
  std::uint64_t cluster_id = 0;  // 0: unknown
  std::uint64_t generation = 0;
  std::uint64_t index = 0;

  bool operator==(const state_position&) const = default;
};

// Of a QueryMeta or a StatePosition.
template <class Message>
state_position position_of(const Message& from) {
  return {from.cluster_id(), from.generation(), from.index()};
}

template <class Message>
void set_position(Message& to, const state_position& from) {
  to.set_cluster_id(from.cluster_id);
  to.set_generation(from.generation);
  to.set_index(from.index);
}

// False for different or unknown clusters, whose indexes are unrelated.
inline bool is_older(const state_position& one, const state_position& than) {
  return one.cluster_id != 0 && one.cluster_id == than.cluster_id &&
         std::tie(one.generation, one.index) < std::tie(than.generation, than.index);
}

// At the time of the response: the server's lag, or the time in a cache without contact.
inline std::chrono::milliseconds age_of(const messages::QueryMeta& meta) {
  return std::max<std::chrono::milliseconds>(std::chrono::milliseconds(meta.last_contact_ms()),
                                             std::chrono::seconds(meta.cache_age_s()));
}

// No server could respond. A rate limit or a full queue is no outage: a caller could provoke those.
inline bool means_outage(const messages::failure& why) {
  using enum messages::errc;
  return why.code == no_leader || why.code == not_sent || why.code == maybe_done ||
         why.code == timed_out || why.code == no_path || why.code == no_server;
}

}  // namespace troupe::actors
