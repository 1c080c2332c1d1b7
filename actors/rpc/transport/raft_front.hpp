// The handle through which a link reaches the other server's raft_peer.
#pragma once

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/message.hpp>

#include "actors/runtime/node_context.hpp"

namespace troupe::actors::link {

// A message for the raft_peer that the router would take as well.
struct for_raft_peer {
  caf::message content;
};

caf::actor spawn_raft_front(const node_context& node, const caf::actor& link);

}  // namespace troupe::actors::link

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::link::for_raft_peer)
