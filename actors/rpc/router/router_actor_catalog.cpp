#include "actors/rpc/router/router_actor_ways.hpp"

namespace troupe::actors::router {

template router_state::ways<answerer::catalog> router_state::ways_to<answerer::catalog>();

}  // namespace troupe::actors::router
