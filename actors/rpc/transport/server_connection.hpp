// The connection to one server, whatever protocol it speaks.
#pragma once

#include <caf/actor.hpp>

#include "messages/cluster/link.pb.h"

namespace troupe::actors::link {

// Its actor takes the messages of a router_actor, and those of a distant_raft_peer_actor wrapped in
// for_raft_peer. It responds to every request within that request's timeout, and fails one with:
//
//   not_sent, overloaded    it has not run
//   maybe_done, timed_out   it may have run
//   unknown_request         the protocol or the server lacks it
//   cancelled()             a CancelQuery has named it
//
// peer_links calls the methods, on the actor's thread.
class server_connection {
 public:
  virtual ~server_connection() = default;

  virtual void move_to(const messages::KnownServer& server) = 0;
  // The server has connected to this node, so a dial is likely to succeed.
  virtual void end_backoff() = 0;
  // Fails all requests. The actor's exit follows.
  virtual void close() = 0;
  // The last dial has failed.
  virtual bool is_unreachable() const = 0;
  virtual messages::LinkStatus status() const = 0;
};

struct spawned_connection {
  caf::actor actor;
  server_connection* direct = nullptr;  // lives as long as `actor`
};

}  // namespace troupe::actors::link
