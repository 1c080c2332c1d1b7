// The raft_peer of a node_context, played by a test.
#pragma once

#include <cstdint>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include "actors/raft_peer/interface.hpp"

namespace troupe::tests {

// It need not take the requests that change the servers.
template <class Handle>
actors::raft_servers_actor as_raft_peer(const Handle& played) {
  return caf::actor_cast<actors::raft_servers_actor>(played);
}

// As the raft_peer notifies a subscriber.
template <class Handle>
void send_leadership(const Handle& subscriber, bool leads, std::uint64_t term = 1) {
  messages::LeadershipChanged change;
  change.set_is_leader(leads);
  change.set_term(term);
  caf::anon_send(caf::actor_cast<caf::actor>(subscriber), std::move(change));
}

}  // namespace troupe::tests
