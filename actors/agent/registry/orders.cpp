#include "actors/agent/registry/orders.hpp"

#include <algorithm>
#include <string_view>

#include "actors/agent/registry/local_state.hpp"
#include "messages/catalog/check_ids.hpp"

namespace troupe::actors {

namespace {

using messages::HealthCheck;
using deed = agent_order::deed;

// The agent's own checks of maintenance have another type: what is left of one is no order.
constexpr const char* order_type = "order";
constexpr std::string_view removal_prefix = "_service_removal:";

bool is_order(const HealthCheck& check) {
  return check.type() == order_type;
}

}  // namespace

HealthCheck check_of(const agent_order& given, const std::string& node) {
  messages::NodeService service;
  service.set_id(given.service_id);
  auto check =
      maintenance_check(node, given.service_id.empty() ? nullptr : &service, given.reason).shown;
  check.set_type(order_type);
  if (given.what == deed::end_maintenance)
    check.set_status("passing");
  if (given.what == deed::remove_service) {
    check.set_check_id(std::string(removal_prefix) + given.service_id);
    check.set_name("Service Removal");
    check.set_notes("The agent is to remove this service.");
  }
  return check;
}

std::optional<agent_order> order_in(const HealthCheck& check) {
  if (!is_order(check))
    return std::nullopt;
  agent_order found{.service_id = check.service_id(), .service_name = check.service_name()};
  if (check.check_id().starts_with(removal_prefix))
    found.what = deed::remove_service;
  else if (!messages::is_maintenance(check.check_id()))
    return std::nullopt;
  else if (check.status() == "passing")
    found.what = deed::end_maintenance;
  else
    found.reason = check.notes();
  return found;
}

bool order_book::is_new(const HealthCheck& check) const {
  const auto taken = taken_.find(check.check_id());
  return is_order(check) && (taken == taken_.end() || taken->second != check.modify_index());
}

bool order_book::has_new(const messages::HealthChecks& catalog) const {
  return std::ranges::any_of(catalog.checks(), [&](const auto& check) { return is_new(check); });
}

std::vector<agent_order> order_book::take_new(const messages::HealthChecks& catalog) {
  std::vector<agent_order> found;
  std::map<std::string, std::uint64_t> standing;
  for (const auto& check : catalog.checks()) {
    if (!is_order(check))
      continue;
    standing.emplace(check.check_id(), check.modify_index());
    if (const auto given = order_in(check); given && is_new(check))
      found.push_back(*given);
  }
  taken_ = std::move(standing);
  return found;
}

}  // namespace troupe::actors
