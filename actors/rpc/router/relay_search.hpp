// A server that hears from no leader may still reach a current server, as in a partial or one-way
// partition. While it is outdated it looks for one each second, and its routers send reads there.
#pragma once

namespace troupe::actors::router {

class router_state;

// Runs until the router exits, and reports to its seen_state.
void search_for_relays(router_state& router);

}  // namespace troupe::actors::router
