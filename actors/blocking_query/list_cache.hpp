// Large lists as decoded rows, before any filtering, for all readers and workers of a server.
// Thread-safe. Its work counts against the transaction's row budget, so large jobs move to a
// worker.
//
// Only sweep() makes room. Evicting lists that are in use would rebuild them over and over.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/rpc/results/cache_budget.hpp"
#include "actors/rpc/results/shared_row.hpp"
#include "messages/limits/list_cache.hpp"
#include "storage/list_source.hpp"

namespace troupe::actors {
class io_thread;
}

namespace troupe::actors::reads {

// A base class, so that it is in the cache line of the row's reference count.
struct row_flags {
  mutable std::atomic<std::uint64_t> flags =
      0;  // see row_selection::keep_flagged(); 0: not yet set
};

struct keyed_row : row_flags, shared_row {
  keyed_row(std::string list_key, std::unique_ptr<const google::protobuf::Message> row)
      : shared_row(std::move(row)), key(std::move(list_key)) {}
  std::string key;
};

struct cached_list {
  using row = std::shared_ptr<const keyed_row>;
  // What one row of a transaction's budget takes in memory, roughly.
  static constexpr std::size_t bytes_per_cost = 1024;

  std::vector<row> rows;  // by key
  std::size_t bytes = 0;

  void add(row one);
};
using cached_list_ptr = std::shared_ptr<const cached_list>;

class list_cache {
 public:
  explicit list_cache(cache_budget& budget = process_cache_budget,
                      std::size_t cost_min = messages::limits::cached_list_cost_min)
      : account_(cache_kind::lists, budget), cost_min_(cost_min) {}

  static constexpr std::size_t never_fits = UINT32_MAX;  // as a cost

  enum class history {
    unknown,
    repeated,
    overrun,  // too many writes since its last read: keeping it would not have helped
    no_room,
  };
  struct lookup {
    cached_list_ptr list;  // exactly as `txn` shows it; null: the caller has to read it
    history seen = history::unknown;
  };
  lookup find(const storage::read_transaction& txn, const storage::list_source& source);
  // After a miss: reading the list took `cost` of the budget. Whether it is worth keeping.
  bool note_read(const storage::read_transaction& txn, const storage::list_source& source,
                 history seen, std::size_t cost);
  // The whole list, as `txn` shows it.
  void keep(const storage::read_transaction& txn, const storage::list_source& source,
            cached_list_ptr list);

  // Drops the lists that were not used since the last sweep, and what exceeds the budget.
  void sweep();
  std::size_t bytes() const { return account_.bytes(); }

 private:
  struct entry {
    cached_list_ptr list;  // null: only its cost is known
    std::uint64_t moment = 0;
    std::size_t cost = 0;
    bool is_used = true;

    std::size_t bytes() const { return list ? list->bytes : 0; }
  };

  // With the lock held.
  bool has_room(std::size_t cost) const;
  // Whether a list of its cost fits.
  bool store(const std::string& name, entry added);

  cache_account account_;
  std::size_t cost_min_;
  mutable std::mutex mutex_;
  std::unordered_map<std::string, entry> entries_;
};

// Sweeps the cache and the state's journal on a worker of `home`, as long as the cache exists.
void sweep_periodically(io_thread& home, const std::weak_ptr<list_cache>& cache,
                        const storage::environment& state);

}  // namespace troupe::actors::reads
