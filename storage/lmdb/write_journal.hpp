// The keys that recent transactions wrote or erased, by table. Thread-safe.
//
// A key is recorded before its transaction commits, so no snapshot shows a write that the journal
// has not seen. Keys of aborted transactions stay in it, which only costs readers a lookup.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

// Two values of read_transaction::moment(), in either order.
struct journal_range {
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  std::size_t keys_max = SIZE_MAX;
};

class write_journal {
 public:
  explicit write_journal(std::size_t tables) : tables_(tables) {}

  void record(std::size_t slot, std::string_view key, std::uint64_t moment);
  // Any key of the table, or of all tables, may change at that moment.
  void invalidate(std::size_t slot, std::uint64_t moment);
  void invalidate_all(std::uint64_t moment);

  // Every key under the prefix whose row may differ between the two snapshots, with repeats.
  // Unset: unknown, or too many. A table is recorded only from the first call for it.
  std::optional<std::vector<std::string>> keys(std::size_t slot, std::string_view prefix,
                                               const journal_range& range);
  // Stops recording the tables for which keys() was not called since the last sweep, and drops the
  // writes from before it: a reader that has called since then has seen them.
  void sweep();

  // The moment of the last transaction that has begun to commit.
  std::uint64_t last_commit() const { return last_commit_; }
  void begin_commit(std::uint64_t moment) { last_commit_ = moment; }

 private:
  struct written_key {
    std::uint64_t moment;
    std::string key;
  };
  struct table {
    std::optional<std::deque<written_key>> writes;  // unset: not recorded
    std::uint64_t complete_after = 0;
    std::size_t bytes = 0;
    bool is_used = false;

    void trim(std::size_t bytes_max, std::uint64_t moment_min = 0);
  };

  std::atomic<std::uint64_t> last_commit_{0};
  std::mutex mutex_;
  std::vector<table> tables_;
  std::uint64_t last_commit_at_sweep_ = 0;
};

}  // namespace troupe::storage
