#include "actors/health_prober/check_alias.hpp"

#include <algorithm>

#include <fmt/core.h>

#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/node_rows.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors {

using checks_of_node = google::protobuf::RepeatedPtrField<messages::HealthCheck>;

bool has_check_of(const alias_target& target, const checks_of_node& checks) {
  return std::any_of(checks.begin(), checks.end(),
                     [&](const auto& check) { return check.service_id() == target.service_id; });
}

bool is_registered(const alias_target& target, const messages::NodeServices& catalog) {
  const auto& services = catalog.services();
  return messages::is_of_node(catalog, target.node) &&
         (target.service_id.empty() ||
          std::any_of(services.begin(), services.end(),
                      [&](const auto& service) { return service.id() == target.service_id; }));
}

check_result evaluate_alias(const alias_target& target, const alias_view& view) {
  if (view.target_missing) {
    return critical(target.service_id.empty()
                        ? fmt::format("Node {} could not be found", target.node)
                        : fmt::format("Service {} could not be found on node {}", target.service_id,
                                      target.node));
  }
  check_result worst{check_status::passing, "No checks found."};
  for (const auto& check : view.checks) {
    if (!check.service_id().empty() && check.service_id() != target.service_id)
      continue;
    if (messages::is_exclusion(check))  // a session may depend on the alias
      continue;
    const auto status = parse_check_status(check.status()).value_or(check_status::critical);
    if (status == check_status::passing) {
      if (worst.status == check_status::passing)
        worst.output = "All checks passing.";
      continue;
    }
    worst = {status, fmt::format("Aliased check {} failing: {}", messages::go_quote(check.name()),
                                 check.output())};
    if (status == check_status::critical)
      break;
  }
  return worst;
}

}  // namespace troupe::actors
