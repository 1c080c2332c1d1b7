// What a server reports of itself to operators. Like the metrics, these belong to the process: each
// is written where it becomes known, and read on any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "actors/runtime/latest.hpp"

namespace troupe::actors {

// Times are Unix seconds. 0: there is none.
struct server_facts {
  latest<std::string> id{std::make_shared<const std::string>()};
  std::atomic<bool> intentions_allow_by_default{false};
  std::atomic<std::int64_t> certificate_expires{0};
  std::atomic<std::int64_t> snapshot_interval_ns{0};
  std::atomic<std::int64_t> last_snapshot{0};
  std::atomic<std::int64_t> last_snapshot_failure{0};  // 0 again after a success
};

inline server_facts& process_facts() {
  static server_facts facts;
  return facts;
}

}  // namespace troupe::actors
