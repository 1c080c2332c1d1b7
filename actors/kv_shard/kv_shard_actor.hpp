// The actor that reads the key/value store for the connections of its io_thread; see README.md.
#pragma once

#include "actors/blocking_query/reader_actor.hpp"

namespace troupe::actors::reads {

kv_shard_actor spawn_kv_shard(caf::actor_system& system, io_thread& home, reader_needs needs);

}  // namespace troupe::actors::reads
