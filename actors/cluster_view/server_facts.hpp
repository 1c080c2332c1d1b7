// What a server reports of itself to operators. Each is written where it becomes known, and read
// on any thread.
#pragma once

#include <atomic>
#include <cstdint>

namespace troupe::actors {

// Times are Unix seconds. 0: there is none.
struct server_facts {
  std::atomic<std::int64_t> certificate_expires{0};
  std::atomic<std::int64_t> snapshot_interval_ns{0};
  std::atomic<std::int64_t> last_snapshot{0};
  std::atomic<std::int64_t> last_snapshot_failure{0};  // 0 again after a success
};

}  // namespace troupe::actors
