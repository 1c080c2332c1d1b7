// Registers the requests of the topology, with their ACL filters.
#include <algorithm>

#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/mesh/topology/queries.hpp"
#include "actors/mesh/topology/requests.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

// The query filters as it builds the graph. Edges refer to positions, so afterwards the graph can
// only be kept or dropped as a whole.
bool leave_visible(const caller& who, m::Topology& answer) {
  if (std::ranges::any_of(answer.services(), [&](const auto& row) {
        return may_read(who, resource::service, row.name());
      }))
    return false;
  const bool had_rows = !answer.services().empty();
  answer.clear_services();
  answer.clear_edges();
  return had_rows;
}

bool leave_visible(const caller& who, m::ServiceTopology& answer) {
  const auto is_visible = [&](const auto& row) {
    return may_read(who, resource::service, row.name());
  };
  const bool hid_upstreams = reads::keep_if(*answer.mutable_upstreams(), is_visible);
  return reads::keep_if(*answer.mutable_downstreams(), is_visible) || hid_upstreams;
}

// As with observed pairs, the destination decides. Local rules do not name a peer's services.
bool leave_visible(const caller& who, m::Traffic& answer) {
  return reads::keep_if(*answer.mutable_edges(), [&](const auto& row) {
    return row.destination().peer().empty()
               ? may_read(who, resource::intention, row.destination().name())
               : may_read(who, resource::service, row.source().name());
  });
}

bool leave_visible(const caller& who, m::IntentionImpact& answer) {
  return reads::keep_if(*answer.mutable_cut(), [&](const auto& row) {
    return may_read(who, resource::intention, row.destination());
  });
}

template void add_request_types<topology_requests>(request_types& all);

}  // namespace troupe::actors
