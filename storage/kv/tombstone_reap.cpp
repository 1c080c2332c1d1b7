#include "storage/kv/tombstone_reap.hpp"

#include <utility>

#include "storage/kv/tables.hpp"

namespace troupe::storage {

bool tombstone_reap::erase_some(write_transaction& txn) {
  int rows_left = 2048;  // each may dirty a page
  const auto from = std::exchange(next_key, {});
  txn.erase_rows(kv_tombstone_table::slot, {}, from, [&](const whole_row& row) {
    if (std::uint64_t index = 0; !decode_value(row.value, index) || index > up_to_index)
      return row_verdict::keep;
    if (rows_left-- > 0)
      return row_verdict::erase;
    next_key = row.key;
    return row_verdict::stop;
  });
  return !next_key.empty();
}

}  // namespace troupe::storage
