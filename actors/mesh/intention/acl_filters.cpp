// What a caller may see of intentions and observed connections.
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/mesh/intention/requests.hpp"

namespace troupe::actors {

// The owner of either end may read it.
bool leave_visible(const caller& who, m::Intentions& answer) {
  return reads::keep_if(*answer.mutable_intentions(), [&](const auto& row) {
    return (row.source_peer().empty() &&
            who.may.may(resource::intention, row.source_name(), access::read)) ||
           may_read(who, resource::intention, row.destination_name());
  });
}

bool leave_visible(const caller& who, m::ObservedPairs& answer) {
  return reads::keep_if(*answer.mutable_pairs(), [&](const auto& row) {
    return may_read(who, resource::intention, row.destination());
  });
}

}  // namespace troupe::actors
