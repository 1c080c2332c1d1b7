#include "actors/catalog/catalog_actor.hpp"

#include <caf/actor_system.hpp>

#include "actors/catalog/kept_overviews.hpp"

namespace troupe::actors::reads {

catalog_actor spawn_catalog(caf::actor_system& system, io_thread& home, reader_needs needs) {
  needs.watchers = nullptr;  // nobody waits for a key here
  if (!needs.overviews)
    needs.overviews = std::make_shared<kept_overviews>();
  needs.recent =
      std::make_shared<recent_changes>(recent_changes::of::catalog, needs.catalog_followers);
  return spawn_reader<answerer::catalog>(system, home, std::move(needs));
}

}  // namespace troupe::actors::reads
