// For rules that depend on stored rows.
#pragma once

#include "actors/rpc/request_rule.hpp"
#include "storage/lmdb/checked_read.hpp"

namespace troupe::actors {

// A failed read must not pass for a missing row.
template <class Decide>
m::result<void> with_state(const asking& who, Decide decide) {
  const auto* state = who.facts.state();
  if (state == nullptr)
    return m::failure{m::errc::unavailable, "only a server can authorize this request"};
  const auto decision = storage::checked_read(*state, decide);
  if (!decision)
    return decision.error();
  return *decision;
}

template <class Read>
auto read_state(const access_control& acl, Read read) {
  return storage::checked_read(*acl.state(), read);
}

}  // namespace troupe::actors
