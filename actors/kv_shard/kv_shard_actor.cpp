#include "actors/kv_shard/kv_shard_actor.hpp"

#include <caf/actor_system.hpp>

#include "actors/kv_shard/kv_queries.hpp"

namespace troupe::actors::reads {

kv_shard_actor::behavior_type kv_shard::make_behavior() {
  start();
  return behavior_for(requests_for<answerer::kv_shard>{});
}

kv_shard_actor spawn_kv_shard(caf::actor_system& system, io_thread& home, reader_needs needs) {
  needs.recent = std::make_shared<recent_changes>(recent_changes::of::keys, needs.watchers);
  return system.spawn<kv_shard>(std::ref(home), std::move(needs));
}

}  // namespace troupe::actors::reads
