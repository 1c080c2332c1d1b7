// Registers the requests of sessions, and defines what the router does with them.
#include "actors/rpc/request_types.hpp"
#include "actors/session/commands.hpp"
#include "actors/session/interface.hpp"
#include "actors/session/requests.hpp"
#include "actors/session/session_queries.hpp"

namespace troupe::actors {

m::result<void> rule<m::SessionRenew>::permit(const m::SessionRenew& request, const asking& who) {
  return permit_session(request.id(), who);
}

template void add_request_types<session_requests>(request_types& all);

}  // namespace troupe::actors
