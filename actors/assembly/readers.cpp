#include "actors/assembly/readers.hpp"

#include "actors/blocking_query/reader_actor.hpp"
#include "actors/catalog/catalog_actor.hpp"
#include "actors/kv_shard/kv_shard_actor.hpp"

namespace troupe::actors::reads {

void thread_readers::attach(const router_actor& started) const {
  router->store(
      std::make_shared<const caf::weak_actor_ptr>(caf::actor_cast<caf::weak_actor_ptr>(started)));
}

thread_readers start(const node_context& node, reader_settings settings) {
  const auto router = std::make_shared<latest<caf::weak_actor_ptr>>();
  settings.router = router;
  return {spawn_kv_shard(node, settings), spawn_catalog(node, settings),
          spawn_state_reader(node, settings), router};
}

}  // namespace troupe::actors::reads
