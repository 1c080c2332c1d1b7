// Registers and validates the requests of external checks.
#include <algorithm>

#include "actors/external_check/interface.hpp"
#include "actors/external_check/requests.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

early_response<m::CheckerOrders> rule<m::CheckerReport>::settle(m::CheckerReport& request,
                                                                const router::settling& here) {
  const auto is_valid = [](const m::ExternalResult& result) {
    const auto& status = result.status();
    return (status == "passing" || status == "warning" || status == "critical") &&
           result.output().size() <= 4 * m::limits::external_check_output_bytes;
  };
  if (request.allowed_cidrs().empty() || !std::ranges::all_of(request.results(), is_valid))
    return m::failure{m::errc::bad_request, "the report has no network, or an invalid result"};
  if (auto own = router::check_sent_by(request.context(), request.checker(), here); !own)
    return own.error();
  return std::nullopt;
}

template void add_request_types<external_check_requests>(request_types& all);

}  // namespace troupe::actors
