// Finds what KV changes have left unresolved: abandoned watches, and keys that shadow their source.
#pragma once

#include <cstdint>
#include <optional>

#include "actors/problems/kinds.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::problems {

class kv_change_reader {
 public:
  // True: the problems have changed.
  bool update(const storage::read_transaction& txn, steady_time now, unix_time wall);
  const problem_set& problems() const { return found_; }

 private:
  problem_set found_;
  problem_set shadows_;
  std::optional<std::uint64_t> shadows_index_;
  steady_time next_update_;
};

}  // namespace troupe::actors::problems
