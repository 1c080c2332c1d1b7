#include "actors/rpc/router/router_actor_ways.hpp"

namespace troupe::actors::router {

template router_state::ways<answerer::kv_shard> router_state::ways_to<answerer::kv_shard>();
template router_state::ways<answerer::raft_peer> router_state::ways_to<answerer::raft_peer>();
template router_state::ways<answerer::pools> router_state::ways_to<answerer::pools>();
template router_state::ways<answerer::archives> router_state::ways_to<answerer::archives>();
template router_state::ways<answerer::log> router_state::ways_to<answerer::log>();
template router_state::ways<answerer::session_keeper>
router_state::ways_to<answerer::session_keeper>();
template router_state::ways<answerer::autopilot> router_state::ways_to<answerer::autopilot>();
template router_state::ways<answerer::coordinates> router_state::ways_to<answerer::coordinates>();
template router_state::ways<answerer::router> router_state::ways_to<answerer::router>();

}  // namespace troupe::actors::router
