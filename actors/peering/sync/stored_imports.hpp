// Reads the keys and digests of a peering's imports, a slice at a time.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "actors/peering/sync/item_key.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::peering {

// The imports must not change between slices.
class stored_imports {
 public:
  explicit stored_imports(const std::string& peering_id);

  // Reads at most `rows` rows. True: more are left.
  bool advance(const storage::transaction& txn, std::size_t rows);
  held_items take() { return std::move(items_); }

 private:
  std::string prefix_;
  std::string last_service_;
  std::string last_instance_;
  held_items items_;
};

}  // namespace troupe::actors::peering
