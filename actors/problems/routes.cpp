// Registers the requests of the problem list, and passes them to this server's monitor.
#include <utility>

#include <caf/actor_registry.hpp>

#include "actors/problems/agent_reports.hpp"
#include "actors/problems/monitor_actor.hpp"
#include "actors/problems/requests.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

namespace {

constexpr std::size_t report_bytes_max = std::size_t{256} << 10;

template <class Request>
bool pass_to_monitor(Request& request, router::router_state& router) {
  if (const auto monitor = router.system().registry().get<caf::actor>(problems::monitor_name))
    router.delegate(monitor, std::move(request));
  else
    router.fail({m::errc::not_sent, "the server is starting or stopping"});
  return true;
}

}  // namespace

bool rule<m::ProblemsQuery>::route(m::ProblemsQuery& request, router::router_state& router) {
  return pass_to_monitor(request, router);
}

early_response<m::Problems> rule<m::AgentProblemReport>::settle(m::AgentProblemReport& request,
                                                                const router::settling& here) {
  if (request.problems_size() > problems::reported_max || request.ByteSizeLong() > report_bytes_max)
    return m::failure{m::errc::too_large, "the problem report is too large"};
  if (auto own = router::check_sent_by(request.context(), request.node(), here); !own)
    return own.error();
  return std::nullopt;
}

bool rule<m::AgentProblemReport>::route(m::AgentProblemReport& request,
                                        router::router_state& router) {
  return pass_to_monitor(request, router);
}

template void add_request_types<problem_requests>(request_types& all);

}  // namespace troupe::actors
