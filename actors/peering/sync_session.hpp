// The boundary between a peering's connection and the catalog replication that runs over it. Both
// live on one I/O thread of the leader, and neither calls back from within a call of the other.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "messages/peering/peering.pb.h"

namespace troupe::actors::peering {

inline constexpr std::size_t sync_message_bytes_max = std::size_t{1} << 20U;

// An authenticated, ordered connection to a peer. It outlives its session.
class sync_channel {
 public:
  virtual ~sync_channel() = default;
  // Queues one message. The session bounds what is in flight by its own acknowledgements.
  virtual void send(std::string message) = 0;
  // The imports have caught up with the peer for the first time on this connection.
  virtual void synced() = 0;
  // Closes the connection; the reason is shown on both sides.
  virtual void fail(std::string reason) = 0;
};

// Exports to and imports from one peer. Destroyed when the connection ends.
class sync_session {
 public:
  virtual ~sync_session() = default;
  virtual void receive(std::string_view message) = 0;
  // The age of the oldest exported change that the peer has not committed; zero if there is none.
  virtual std::chrono::milliseconds lag() const = 0;
  // What either side exports but does not send, and why; empty if there is nothing.
  virtual std::string problem() const { return {}; }
};

using sync_factory =
    std::function<std::unique_ptr<sync_session>(const messages::Peering&, sync_channel&)>;

}  // namespace troupe::actors::peering
