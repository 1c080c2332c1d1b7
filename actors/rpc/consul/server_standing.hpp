// What a troupe server would report about itself, and refuse, derived for a Consul server. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "actors/rpc/consul/wire/values.hpp"
#include "messages/cluster/link.pb.h"

namespace troupe::actors::consul {

class server_standing {
 public:
  // The response of Status.RaftStats.
  void on_stats(const value& stats);
  // What the agent follows. `has_troupe_server` counts only while that is nothing.
  void on_seen(const messages::SeenState& seen, bool has_troupe_server);

  bool is_known() const { return lag_.has_value(); }
  bool is_outdated() const;
  // Fails if the agent belongs to another cluster.
  messages::result<void> admit() const;
  // For the history core.
  messages::ServerState state() const;

 private:
  std::optional<std::chrono::milliseconds> lag_;
  std::uint64_t term_ = 0;
  std::uint64_t last_index_ = 0;
  std::uint64_t seen_index_ = 0;
  std::uint64_t followed_ = 0;
  bool yields_ = false;
};

}  // namespace troupe::actors::consul
