// Presents the calls of a Consul agent as a link's frames.
#pragma once

#include <memory>

#include "actors/cluster_view/consul_callers.hpp"
#include "actors/rpc/consul/inbound/methods.hpp"
#include "actors/rpc/transport/frame_channel.hpp"
#include "actors/rpc/transport/handshake.hpp"
#include "actors/runtime/io_thread.hpp"

namespace troupe::actors::consul {

struct inbound_options {
  std::shared_ptr<consul_callers> callers;
  trust_source trust;
};

std::unique_ptr<link::link_channel> make_inbound_channel(io_thread& home,
                                                         std::unique_ptr<net::byte_stream> stream,
                                                         const link::consul_opening& opening,
                                                         const inbound_options& options);

}  // namespace troupe::actors::consul
