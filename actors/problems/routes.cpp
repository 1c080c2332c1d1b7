// Registers the requests of the problem list.
#include "actors/problems/agent_reports.hpp"
#include "actors/problems/interface.hpp"
#include "actors/problems/requests.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

namespace {

constexpr std::size_t report_bytes_max = std::size_t{256} << 10;

}  // namespace

early_response<m::Problems> rule<m::AgentProblemReport>::settle(m::AgentProblemReport& request,
                                                                const router::settling& here) {
  if (request.problems_size() > problems::reported_max || request.ByteSizeLong() > report_bytes_max)
    return m::failure{m::errc::too_large, "the problem report is too large"};
  if (auto own = router::check_sent_by(request.context(), request.node(), here); !own)
    return own.error();
  return std::nullopt;
}

template void add_request_types<problem_requests>(request_types& all);

}  // namespace troupe::actors
