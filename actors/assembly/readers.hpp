// The readers of one I/O thread of a server.
#pragma once

#include <memory>

#include "actors/blocking_query/reader_needs.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::reads {

struct thread_readers {
  kv_shard_actor kv_shard;
  catalog_actor catalog;
  state_reader_actor state_reader;
  std::shared_ptr<latest<caf::weak_actor_ptr>> router;

  // The router of the same thread, which starts after them.
  void attach(const router_actor& started) const;
};

thread_readers start(const node_context& node, reader_settings settings);

}  // namespace troupe::actors::reads
