// Makes the sessions that replicate the catalog between peers: see sync/README.md.
#pragma once

#include "actors/cluster_view/key_watchers.hpp"
#include "actors/peering/sync_session.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::peering {

// May be called on any thread. The factory and its sessions are used on the context's thread. They
// share an actor, which exits with the last session: destroy all before that stops. The factory's
// Peering needs `id`, `name` and `peer`.
sync_factory make_sync_factory(const node_context& node);

}  // namespace troupe::actors::peering
