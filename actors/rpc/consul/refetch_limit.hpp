// Bounds the rate at which an agent fetches a large health result again. Pure.
//
// Consul's clients stream changes, but a blocking query returns all instances for each one.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>

namespace troupe::actors::consul {

class refetch_limit {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::size_t free_bytes = std::size_t{64} << 10;
  static constexpr std::size_t bytes_per_second = std::size_t{256} << 10;  // of one query
  static constexpr std::chrono::milliseconds delay_max{10'000};

  // A token bucket that holds one result, so that an isolated change is not delayed.
  void on_response(const std::string& query, std::size_t bytes, time_point now) {
    std::erase_if(queries_, [&](const auto& each) { return each.second.refilled <= now; });
    if (bytes <= free_bytes)
      return;
    const std::chrono::milliseconds cost(
        static_cast<std::int64_t>(bytes * 1000 / bytes_per_second));
    auto& bucket = queries_[query];
    bucket.next_call = std::clamp(bucket.refilled, now, now + delay_max);
    bucket.refilled = bucket.next_call + std::min(cost, delay_max);
  }

  std::chrono::nanoseconds delay(const std::string& query, time_point now) const {
    const auto found = queries_.find(query);
    return found == queries_.end() ? std::chrono::nanoseconds()
                                   : std::max(found->second.next_call, now) - now;
  }

 private:
  struct schedule {
    time_point next_call;
    time_point refilled;
  };
  std::map<std::string, schedule> queries_;
};

}  // namespace troupe::actors::consul
