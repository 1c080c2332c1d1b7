#include "actors/blocking_query/reroute.hpp"

#include <algorithm>

#include "actors/rpc/query_time.hpp"

namespace troupe::actors::reads {

caf::actor router_for(const reader_needs& needs, const m::RequestContext& context,
                      const m::ReadOptions& options, const caf::response_promise& response) {
  const auto known = needs.router ? needs.router->load() : nullptr;
  if (!known || (context.this_node() && options.consistency() == m::STALE) || context.to_leader() ||
      response.source().get() == known->get())
    return nullptr;
  return caf::actor_cast<caf::actor>(known->lock());
}

void shorten_wait(m::RequestContext& context, m::ReadOptions& options,
                  std::chrono::nanoseconds left) {
  using std::chrono::milliseconds;
  const auto wait = query_time(options.wait_ms());
  const auto rest = std::clamp(std::chrono::ceil<milliseconds>(left), milliseconds{1}, wait);
  if (options.min_index() > 0)
    options.set_wait_ms(rest.count());
  if (context.patience_ms() > 0)
    context.set_patience_ms(
        std::max<std::int64_t>(context.patience_ms() - (wait - rest).count(), 1));
}

}  // namespace troupe::actors::reads
