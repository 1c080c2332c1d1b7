#include "actors/kv_shard/kv_shard_actor.hpp"

#include <caf/actor_system.hpp>

namespace troupe::actors::reads {

kv_shard_actor spawn_kv_shard(caf::actor_system& system, io_thread& home, reader_needs needs) {
  needs.recent = std::make_shared<recent_changes>(recent_changes::of::keys, needs.watchers);
  return spawn_reader<answerer::kv_shard>(system, home, std::move(needs));
}

}  // namespace troupe::actors::reads
