// Saves and restores Consul's snapshots, each on a connection of its own.
#pragma once

#include <functional>

#include "actors/rpc/consul/exchange.hpp"
#include "actors/rpc/transport/handshake.hpp"
#include "messages/cluster/restore.pb.h"

namespace troupe::actors::consul {

struct snapshot_server {
  link::dial_plan plan;  // with the agent's datacenter
  bool uses_tls = false;
};

// Reads from the server only as fast as the caller takes the pieces. Call it on one thread. Only
// the first piece uses `server`.
void read_snapshot(boost::asio::io_context& io, const snapshot_server& server,
                   const m::ReadArchive& request,
                   std::function<void(m::result<m::ArchivePiece>)> done);

// Blocks. After errc::not_sent, another server can be tried.
m::result<void> restore_snapshot(const snapshot_server& server, const m::RestoreArchive& request);

}  // namespace troupe::actors::consul
