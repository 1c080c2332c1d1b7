#include "actors/problems/lost_services.hpp"

#include <optional>

#include "messages/text/ascii.hpp"

namespace troupe::actors::problems {

namespace {

void make_outage(m::Problem& problem) {
  problem.set_severity(std::string(critical));
  problem.set_impact(std::string(find_kind("service_lost")->impact));
  problem.set_services_down(1);
  problem.add_explains(outage_of(problem.service()));
}

}  // namespace

void lost_services::update(const m::Problems& monitored, const failing_checks& failing,
                           const catalog_view& catalog, unix_time now) {
  const auto before = std::exchange(states_, {});
  std::optional<capacity_table> capacities;
  for (const auto& each : monitored.problems()) {
    const bool is_reaped = each.kind() == "service_lost";
    if (each.service().empty() || (!is_reaped && each.kind() != "registration"))
      continue;
    const std::pair key{each.id(), each.since()};
    const auto instances = catalog.instances(each.service());
    auto& found = states_[key] = instances == 0 ? state::lost : state::failing;
    if (!is_reaped)
      continue;
    if (!capacities)
      capacities = capacities_of(failing);
    if ((before.contains(key) && before.at(key) == state::returned) ||
        (instances > (*capacities)[each.service()].down() && !failing.is_truncated))
      found = state::returned;
  }
  update_servers(monitored, failing, catalog, now);
}

// Autopilot removes a dead server's node within seconds, so its services are read before that.
void lost_services::update_servers(const m::Problems& monitored, const failing_checks& failing,
                                   const catalog_view& catalog, unix_time now) {
  constexpr auto listing_gap_max = 10s;  // between server_unreachable and redundancy
  std::set<std::string_view> explained;
  for (const auto& each : monitored.problems()) {
    explained.insert(each.explains().begin(), each.explains().end());
    if (each.kind() != "server_unreachable")
      continue;
    const auto node = failing.nodes.find(m::folded(each.subject()));
    if (node != failing.nodes.end() &&
        std::ranges::count(node->second.checks, failing_check::role::maintenance,
                           &failing_check::is) > 0)
      servers_.erase(each.subject());
    else if (auto services = catalog.services_on(each.subject()); !services.empty())
      servers_[each.subject()] = {std::move(services), unix_time(each.since())};
  }
  lost_with_servers_.clear();
  for (auto& [node, server] : servers_) {
    if (!explained.contains(problem_id("agent", node)))
      continue;
    server.listed_at = now;
    for (const auto& service : server.services) {
      if (catalog.instances(service) > 0)
        continue;
      auto& lost = lost_with_servers_.emplace_back(
          make_problem({.kind = "service_lost",
                        .severity = critical,
                        .title = service + " has lost its last instance, on " + node,
                        .detail = "It was removed with that server",
                        .node = node,
                        .service = service,
                        .arguments = {node},
                        .remedy = "server_service"}));
      lost.set_since(server.since.count());
      make_outage(lost);
    }
  }
  std::erase_if(servers_,
                [&](const auto& each) { return now - each.second.listed_at > listing_gap_max; });
}

problem_set lost_services::apply(const m::Problems& monitored) const {
  auto all = lost_with_servers_;
  for (const auto& each : monitored.problems()) {
    const auto known = states_.find({each.id(), each.since()});
    if (known != states_.end() && known->second == state::lost)
      make_outage(all.emplace_back(each));
    else if (each.kind() != "service_lost")
      all.push_back(each);
  }
  return all;
}

}  // namespace troupe::actors::problems
