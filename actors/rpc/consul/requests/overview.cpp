// What the UI and `troupe status` read.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "actors/rpc/consul/exchange.hpp"
#include "messages/config_entry/gateway_services.pb.h"
#include "messages/text/ascii.hpp"
#include "storage/catalog/check_tally.hpp"
#include "storage/catalog/instance_overviews.hpp"
#include "storage/catalog/read_catalog.hpp"

namespace troupe::actors::consul {

namespace {

void query_service_dump(exchange& with, Message& into, std::string_view results) {
  if (!with.options().peer().empty())
    with.fail(unsupported("cluster peering"));
  with.query_into("Internal.ServiceDump", object(), into, results);
}

void summarize_services(exchange& with, const m::ServicesOverviewQuery& request,
                        m::ServicesOverview& out) {
  m::ServiceHealth all;
  query_service_dump(with, all, "instances=Nodes");
  storage::summarize_instances(std::move(all), request, out);
  if (request.with_failing_count())
    return;
  m::GatewayServices links;
  query_service_dump(with, links, "services=Gateways");
  std::map<std::string_view, m::ServiceOverview*> rows;
  for (auto& row : *out.mutable_services())
    rows[row.name()] = &row;
  for (const auto& link : links.services()) {
    auto* gateway = rows[link.gateway().name()];
    if (gateway == nullptr)
      continue;
    auto& config = *gateway->mutable_gateway_config();
    config.set_associated_service_count(config.associated_service_count() + 1);
    if (auto* linked = rows[link.service().name()];
        linked != nullptr && linked->instance_count() > 0)
      linked->set_connected_with_gateway(true);
  }
}

void read_all_health(exchange& with, const m::AllHealthQuery& request, m::ServiceHealth& out) {
  if (!request.options().node_meta().empty())
    with.fail(unsupported("the option node-meta"));
  query_service_dump(with, out, "instances=Nodes");
  std::set<std::string> tags;
  for (const auto& tag : request.tags())
    tags.insert(m::folded(tag));
  const auto is_unwanted = [&](const m::CheckServiceNode& row) {
    return !storage::has_tags(row.service().tags(), tags) ||
           (request.only_passing() &&
            std::ranges::count(row.checks(), "passing", &m::HealthCheck::status) <
                row.checks_size());
  };
  auto& all = *out.mutable_instances();
  all.erase(std::remove_if(all.begin(), all.end(), is_unwanted), all.end());
}

void dump_nodes(exchange& with, const m::NodesOverviewQuery& request, m::NodesOverview& out) {
  if (!with.options().peer().empty())
    with.fail(unsupported("cluster peering"));
  with.query_into(request.node().empty() ? "Internal.NodeDump" : "Internal.NodeInfo",
                  with.arguments(), out, "nodes=Dump");
}

int count_without_sidecars(const m::NodeOverview& node) {
  std::set<std::pair<std::string_view, std::string>> parents;
  for (const auto& each : node.services()) {
    if (each.kind().empty())
      parents.emplace(each.service(), m::folded(each.id()));
  }
  return static_cast<int>(std::ranges::count_if(node.services(), [&](const auto& each) {
    return !parents.contains({each.proxy().destination_service_name(),
                              m::folded(each.proxy().destination_service_id())});
  }));
}

void summarize_nodes(exchange& with, const m::NodeSummariesQuery& request, m::NodeSummaries& out) {
  if (!request.options().filter().empty())
    with.fail(unsupported("a filter on node summaries"));
  m::NodesOverview dump;
  dump_nodes(with, {}, dump);
  for (const auto& node : dump.nodes()) {
    storage::check_tally all;
    storage::check_tally own;
    for (const auto& check : node.checks())
      (check.service_id().empty() ? own : all).add(check.status());
    all += own;
    auto& row = *out.add_nodes();
    row.set_id(node.id());
    row.set_node(node.node());
    row.set_address(node.address());
    *row.mutable_meta() = node.meta();
    row.set_instance_count(count_without_sidecars(node));
    row.set_checks_passing(all.passing);
    row.set_checks_warning(all.warning);
    row.set_checks_critical(all.critical);
    row.set_status(std::string(own.worst()));
  }
}

}  // namespace

void add_overview_rows(request_table& table) {
  table.coded("with_failing_count only_changed", summarize_services);  // the list is always whole
  table.coded("tags only_passing", read_all_health);
  table.coded("node=Node", dump_nodes);
  table.coded("", summarize_nodes);
  table.query<m::CatalogOverviewQuery>("", "Internal.CatalogOverview",
                                       "nodes=Nodes services=Services checks=Checks");
  table.refuse("the timeline", "TimelineQuery");
  table.refuse("usage counts", "UsageQuery");
  table.refuse("the datacenter's problem list", "ProblemsQuery AgentProblemReport");
  table.refuse("the servers' status reports", "DatacenterStatusQuery");
}

}  // namespace troupe::actors::consul
