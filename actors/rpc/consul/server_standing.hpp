// What a troupe server would report about itself, and refuse, derived for a Consul server. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "actors/rpc/consul/wire/values.hpp"
#include "messages/cluster/link.pb.h"

namespace troupe::actors::consul {

// An exported state starts at a multiple of this index. Its terms start again at 1, so this is how
// an agent tells it from the Consul servers that it has left.
inline constexpr std::uint64_t export_index_step = std::uint64_t{1} << 26U;

class server_standing {
 public:
  // The request and the response of Status.RaftStats.
  void on_probe() {
    expected_index_ = seen_index_;
    probe_epoch_ = epoch_;
  }
  void on_stats(const value& stats);
  // What the agent follows. `has_troupe_server` counts only while that is nothing.
  void on_seen(const messages::SeenState& seen, bool has_troupe_server);

  // The server may have replaced its state, whose indexes can then be lower. The agent then begins
  // a new epoch, unless it has left this one already.
  void on_restore(std::uint32_t epoch) { refuted_epoch_ = epoch; }

  std::uint32_t epoch() const { return epoch_; }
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
  std::uint64_t expected_index_ = 0;
  std::uint32_t epoch_ = 0;
  std::uint32_t probe_epoch_ = 0;
  std::optional<std::uint32_t> refuted_epoch_;
  bool yields_ = false;
};

}  // namespace troupe::actors::consul
