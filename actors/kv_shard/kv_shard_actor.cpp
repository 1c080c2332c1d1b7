#include "actors/kv_shard/kv_shard_actor.hpp"

#include <caf/actor_system.hpp>

namespace troupe::actors::reads {

kv_shard_actor spawn_kv_shard(const node_context& node, reader_settings settings) {
  reader_needs needs{std::move(settings)};
  needs.recent = std::make_shared<recent_changes>(recent_changes::of::keys, node.watchers);
  return spawn_reader<answerer::kv_shard>(node, std::move(needs));
}

}  // namespace troupe::actors::reads
