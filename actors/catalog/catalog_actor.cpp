#include "actors/catalog/catalog_actor.hpp"

#include <caf/actor_system.hpp>

#include "actors/catalog/kept_overviews.hpp"

namespace troupe::actors::reads {

catalog_actor spawn_catalog(const node_context& node, reader_settings settings) {
  reader_needs needs{std::move(settings)};
  if (!needs.overviews)
    needs.overviews = std::make_shared<kept_overviews>();
  needs.recent =
      std::make_shared<recent_changes>(recent_changes::of::catalog, node.catalog_followers);
  return spawn_reader<answerer::catalog>(node, std::move(needs));
}

}  // namespace troupe::actors::reads
