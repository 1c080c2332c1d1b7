// A write that rests on what this server knew as the leader of one term.
#pragma once

#include <cstdint>
#include <utility>

#include "actors/authorization/own_request.hpp"
#include "messages/proposal.pb.h"

namespace troupe::actors {

// It is appended by this server in `term`, or fails with errc::not_leader. A leader that was paused
// acts before it learns that it is deposed, and a forwarded write would undo its successor's.
inline messages::Propose leader_proposal(std::uint64_t term, messages::Propose proposal = {}) {
  proposal.set_only_in_term(term);
  proposal.mutable_context()->set_to_leader(true);
  return as_this_node(std::move(proposal));
}

}  // namespace troupe::actors
