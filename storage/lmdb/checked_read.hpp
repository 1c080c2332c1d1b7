// In a transaction that has failed, every row looks missing. This returns the failure instead.
#pragma once

#include <type_traits>

#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

template <class Read>
auto checked_read(const environment& state, Read read)
    -> messages::result<std::invoke_result_t<Read, const read_transaction&>> {
  const auto txn = read_transaction::open(state);
  if (!txn)
    return txn.error();
  auto found = read(*txn);
  if (const auto& failed = txn->failed())
    return *failed;
  return found;
}

}  // namespace troupe::storage
