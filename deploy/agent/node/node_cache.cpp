// Starts the request cache. Its header depends on every cached request, so this is a file of its
// own.
#include <utility>

#include "actors/rpc/cache/request_cache_actor.hpp"
#include "actors/runtime/outside.hpp"
#include "deploy/agent/node/node_parts.hpp"

namespace troupe::agent {

void rpc_actors::start_cache() {
  actors::cache::request_cache_options options;
  options.default_query_time = config.default_query_time;
  options.max_query_time = config.max_query_time;
  options.answer_time_max = host.context.timeout_after_hold(actors::cache::fetch_margin);
  cache = actors::cache::start(host.context, options);
}

}  // namespace troupe::agent
