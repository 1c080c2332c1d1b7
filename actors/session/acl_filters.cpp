// What a caller may see of sessions.
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/session/requests.hpp"

namespace troupe::actors {

bool leave_visible(const caller& who, m::Sessions& answer) {
  return reads::keep_if(*answer.mutable_sessions(), [&](const auto& row) {
    return may_read(who, resource::session, row.node());
  });
}

}  // namespace troupe::actors
