// One memory budget for the caches of query results. Each kind has a reserve, and may also use what
// is neither used by nor reserved for the others. A cache evicts only its own entries. Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace troupe::actors {

enum class cache_kind : std::uint8_t { lists, responses, requests, stale_dns };
inline constexpr std::array cache_kind_names = {"lists", "responses", "requests", "stale_dns"};

class cache_budget {
 public:
  constexpr explicit cache_budget(std::size_t limit) : limit_(limit) {}

  std::size_t limit() const { return limit_; }
  void set_limit(std::size_t bytes) { limit_ = bytes; }
  std::size_t used(cache_kind kind) const { return kinds_[static_cast<std::size_t>(kind)].bytes; }

 private:
  friend class cache_account;
  struct usage {
    std::atomic<std::size_t> bytes = 0;
    std::atomic<std::size_t> accounts = 0;
  };

  std::atomic<std::size_t> limit_;
  std::array<usage, cache_kind_names.size()> kinds_;
};

// The agent sets its limit at the start, and at each reload.
inline constinit cache_budget process_cache_budget{std::size_t{512} << 20};

// What one cache holds.
class cache_account {
 public:
  explicit cache_account(cache_kind kind, cache_budget& budget = process_cache_budget);
  ~cache_account();
  cache_account(const cache_account&) = delete;
  cache_account& operator=(const cache_account&) = delete;

  void add(std::size_t bytes);
  void remove(std::size_t bytes);
  void set(std::size_t bytes);
  std::size_t bytes() const { return bytes_; }
  // What it may hold now. That falls when another cache of its kind claims a part of the reserve,
  // so an idle cache has to check it too.
  std::size_t bytes_max() const;

 private:
  cache_budget& budget_;
  std::size_t kind_;
  std::atomic<std::size_t> bytes_ = 0;
};

}  // namespace troupe::actors
