// Presents the calls of another datacenter's Consul server as a link's frames.
#pragma once

#include <memory>

#include "actors/rpc/transport/frame_channel.hpp"
#include "actors/runtime/io_thread.hpp"

namespace troupe::actors::consul {

std::unique_ptr<link::link_channel> make_inbound_channel(io_thread& home,
                                                         std::unique_ptr<net::byte_stream> stream);

}  // namespace troupe::actors::consul
