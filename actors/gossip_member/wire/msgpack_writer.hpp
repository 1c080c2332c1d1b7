// The writer that gossip shares with Consul's RPC.
#pragma once

#include "messages/msgpack/writer.hpp"

namespace troupe::actors::gossip::wire {

using messages::msgpack::byte_sink;
using messages::msgpack::counting_sink;
using messages::msgpack::msgpack_writer;

}  // namespace troupe::actors::gossip::wire
