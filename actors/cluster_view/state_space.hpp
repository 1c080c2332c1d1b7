// The size of a server's state and its limits, in bytes. Any thread may read them.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace troupe::actors {

struct state_space {
  static constexpr std::uint64_t unlimited = UINT64_MAX;
  // A smaller state is not what has filled a disk.
  static constexpr std::uint64_t blamed_bytes_min = std::uint64_t{1} << 20U;

  // From the settings.
  std::atomic<std::uint64_t> configured_limit{unlimited};
  std::atomic<std::uint64_t> instances_per_service{unlimited};

  // From the cluster monitor.
  std::atomic<std::uint64_t> quorum_limit{unlimited};  // the largest volume_limit of a quorum
  std::atomic<bool> quorum_lacks_space{false};

  // From the state machine: see raft_peer/space_core.hpp.
  std::atomic<bool> has_kv_quotas{false};
  std::atomic<std::uint64_t> state_bytes{0};
  std::atomic<std::uint64_t> volume_limit{unlimited};
  std::atomic<bool> lacks_space{false};  // although nothing is left to reclaim
  std::atomic<std::uint64_t> in_flight_bytes{unlimited};
  std::atomic<std::uint64_t> segment_bytes{0};  // 0: the log's default
  std::atomic<std::uint64_t> trailing_bytes{unlimited};
  std::atomic<std::uint64_t> recovery_bytes{unlimited};
  // What the log may take until the next measurement. The raft_peer spends it.
  std::atomic<std::int64_t> credit{INT64_MAX};

  std::uint64_t limit_of_volumes() const {
    return std::min<std::uint64_t>(volume_limit, quorum_limit);
  }
  std::uint64_t limit() const {
    return std::min<std::uint64_t>(limit_of_volumes(), configured_limit);
  }
  // From 80 %.
  bool is_nearly_full() const { return state_bytes >= limit() - (limit() / 5); }
};

}  // namespace troupe::actors
