// Registers and validates the requests of external checks.
#include <algorithm>

#include "actors/external_check/external_definition.hpp"
#include "actors/external_check/requests.hpp"
#include "actors/rpc/request_types.hpp"
#include "messages/go_compat/go_flags.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors {

early_response<m::CheckerOrders> rule<m::CheckerReport>::settle(m::CheckerReport& request,
                                                                const router::settling& here) {
  const auto is_valid = [](const m::ExternalResult& result) {
    const auto& status = result.status();
    return (status == "passing" || status == "warning" || status == "critical") &&
           result.output().size() <= 4 * m::limits::check_output_bytes_max;
  };
  if (request.allowed_cidrs().empty() || !std::ranges::all_of(request.results(), is_valid))
    return m::failure{m::errc::bad_request, "the report has no network, or an invalid result"};
  if (auto own = router::check_sent_by(request.context(), request.checker(), here); !own)
    return own.error();
  return std::nullopt;
}

m::result<void> validate_external_checks(const m::RegisterRequest& request) {
  const auto mark = request.node_meta().find(external::external_node_key);
  if (mark != request.node_meta().end() && !m::parse_go_bool(mark->second))
    return m::failure{m::errc::bad_request,
                      "Invalid NodeMeta: external-node must be true or false"};
  if (!external::marks_external_node(request.node_meta()))
    return {};
  for (const auto& check : request.checks()) {
    if (!external::expects_runner(check) || check.check_id() == external::esm_ping_check)
      continue;
    if (const auto plan = external::plan_external_check(check); !plan)
      return m::failure{
          m::errc::bad_request,
          "Invalid external check " + m::go_quote(check.check_id()) + ": " + plan.error().detail};
  }
  return {};
}

template void add_request_types<external_check_requests>(request_types& all);

}  // namespace troupe::actors
