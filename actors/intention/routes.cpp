// Registers the requests of intentions.
#include "actors/intention/intention_queries.hpp"
#include "actors/intention/requests.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

m::result<void> rule<m::IntentionMatchQuery>::permit(const m::IntentionMatchQuery& request,
                                                     const asking& who) {
  for (const auto& name : request.names()) {
    if (auto allowed = authorize(who.by, resource::intention, name, access::read); !allowed)
      return allowed;
  }
  return {};
}

template void add_request_types<intention_requests>(request_types& all);

}  // namespace troupe::actors
