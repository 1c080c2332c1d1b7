// What needs a connection of its own: snapshots, and an agent's first certificate.
#pragma once

#include <functional>

#include "actors/rpc/consul/exchange.hpp"
#include "actors/rpc/transport/handshake.hpp"
#include "messages/ca/enrollment.pb.h"
#include "messages/cluster/restore.pb.h"

namespace troupe::actors::consul {

struct transfer_server {
  link::dial_plan plan;  // with the agent's datacenter
  bool uses_tls = false;
};

// Reads from the server only as fast as the caller takes the pieces. Call it on one thread. Only
// the first piece uses `server`.
void read_snapshot(boost::asio::io_context& io, const transfer_server& server,
                   const m::ReadArchive& request,
                   std::function<void(m::result<m::ArchivePiece>)> done);

// Blocks. After errc::not_sent, another server can be tried.
m::result<void> restore_snapshot(const transfer_server& server, const m::RestoreArchive& request);

// auto_encrypt, at a server that has `rejected` troupe's handshake. Blocks.
m::result<m::Enrolled> enroll_at(const link::dial_plan& plan, const m::EnrollRequest& request,
                                 const m::failure& rejected);

}  // namespace troupe::actors::consul
