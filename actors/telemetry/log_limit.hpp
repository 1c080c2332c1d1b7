// Lines that strangers can cause: one a second of a kind is enough.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "actors/runtime/elapsed_clock.hpp"

namespace troupe::actors {

class log_limit {
 public:
  // Any thread. False: another line was told this second.
  bool may_tell() {
    const auto now =
        std::chrono::duration_cast<std::chrono::seconds>(elapsed_clock::now().time_since_epoch())
            .count();
    return last_.exchange(now) != now;
  }

 private:
  std::atomic<std::int64_t> last_{-1};
};

}  // namespace troupe::actors
