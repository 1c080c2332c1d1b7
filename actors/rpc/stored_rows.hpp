// For rules that depend on stored rows.
#pragma once

#include <optional>

#include "actors/rpc/request_rule.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors {

// A failed read must not pass for a missing row.
template <class Decide>
m::result<void> with_state(const asking& who, Decide decide) {
  const auto* state = who.facts.state();
  if (state == nullptr)
    return m::failure{m::errc::unavailable, "only a server can authorize this request"};
  const auto txn = storage::read_transaction::open(*state);
  if (!txn)
    return txn.error();
  auto decision = decide(*txn);
  if (const auto& failed = txn->failed())
    return *failed;
  return decision;
}

// Returns nothing if the state cannot be read.
template <class Read>
auto read_state(const access_control& acl, Read read) {
  const auto txn = storage::read_transaction::open(*acl.state());
  return txn ? read(*txn) : std::nullopt;
}

}  // namespace troupe::actors
