#include "actors/catalog/catalog_actor.hpp"

#include <caf/actor_system.hpp>

#include "actors/acl/acl_queries.hpp"
#include "actors/ca/authority_queries.hpp"
#include "actors/ca/enrollment_queries.hpp"
#include "actors/catalog/catalog_actor_rows.hpp"
#include "actors/catalog/coordinate_queries.hpp"
#include "actors/catalog/timeline_queries.hpp"
#include "actors/config_entry/config_entry_queries.hpp"
#include "actors/prepared_query/prepared_queries.hpp"
#include "actors/session/session_queries.hpp"

namespace troupe::actors::reads {

catalog_actor::behavior_type catalog::make_behavior() {
  start();
  return behavior_for(requests_for<answerer::catalog>{});
}

catalog_actor spawn_catalog(caf::actor_system& system, io_thread& home, reader_needs needs) {
  needs.watchers = nullptr;  // nobody waits for a key here
  needs.recent =
      std::make_shared<recent_changes>(recent_changes::of::catalog, needs.catalog_followers);
  return system.spawn<catalog>(std::ref(home), std::move(needs));
}

}  // namespace troupe::actors::reads
