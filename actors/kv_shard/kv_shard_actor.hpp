// The actor that reads the key/value store for the connections of its io_thread; see README.md.
#pragma once

#include "actors/blocking_query/reader_actor.hpp"

namespace troupe::actors::reads {

kv_shard_actor spawn_kv_shard(const node_context& node, reader_settings settings);

}  // namespace troupe::actors::reads
