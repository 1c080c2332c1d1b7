// Starts the request cache. Its header depends on every cached request, so this is a file of its
// own.
#include <utility>

#include "actors/rpc/cache/request_cache_actor.hpp"
#include "actors/runtime/outside.hpp"
#include "deploy/agent/node/node_parts.hpp"

namespace troupe::agent {

void rpc_actors::start_cache() {
  actors::cache::request_cache_needs needs;
  needs.router = routers.front();
  needs.datacenter = config.datacenter;
  needs.random_seed = actors::random_seed();
  needs.options.default_query_time = config.default_query_time;
  needs.options.max_query_time = config.max_query_time;
  needs.access = security.access;
  cache = host.own(
      actors::cache::spawn_request_cache(*host.system, *host.threads.front(), std::move(needs)));
}

}  // namespace troupe::agent
