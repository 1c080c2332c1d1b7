#include "actors/reads/catalog_actor.hpp"

#include <caf/actor_system.hpp>

#include "actors/reads/acl_queries.hpp"
#include "actors/reads/authority_queries.hpp"
#include "actors/reads/catalog_actor_rows.hpp"
#include "actors/reads/config_entry_queries.hpp"
#include "actors/reads/coordinate_queries.hpp"
#include "actors/reads/enrollment_queries.hpp"
#include "actors/reads/prepared_queries.hpp"
#include "actors/reads/session_queries.hpp"
#include "actors/reads/timeline_queries.hpp"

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
