#include "actors/telemetry/state_gauges.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "messages/ca/lifecycle.hpp"
#include "messages/catalog/service_kinds.hpp"

namespace troupe::actors {

gauge_named_twice make_gauge(metrics_registry& metrics, const std::string& datacenter,
                             const std::string& path, const char* help, metric_labels more) {
  metric_labels labels{{"datacenter", datacenter}};
  std::move(more.begin(), more.end(), std::back_inserter(labels));
  return {metrics.gauge({path, labels}, help), metrics.gauge({"consul." + path, labels}, help)};
}

state_gauges::state_gauges(metrics_registry& metrics, std::string datacenter)
    : metrics_(metrics),
      datacenter_(std::move(datacenter)),
      keys_(make_gauge(metrics, datacenter_, "state.kv_entries", "Keys in the KV store.")),
      nodes_(make_gauge(metrics, datacenter_, "state.nodes", "Nodes in the catalog.")),
      services_(make_gauge(metrics, datacenter_, "state.services",
                           "Unique service names in the catalog.")),
      instances_(make_gauge(metrics, datacenter_, "state.service_instances",
                            "Service instances in the catalog.")),
      billable_instances_(
          metrics.gauge({"state.billable_service_instances", {{"datacenter", datacenter_}}},
                        "Service instances, excluding proxies, gateways and the consul service.")),
      root_lasts_(metrics.gauge({"mesh.active-root-ca.expiry"},
                                "Seconds until the service mesh root CA certificate expires.")),
      signer_lasts_(metrics.gauge({"mesh.active-signing-ca.expiry"},
                                  "Seconds until the signing CA certificate expires.")) {
  root_lasts_.set_unknown();
  signer_lasts_.set_unknown();
}

void state_gauges::set_config_entries(const std::map<std::string, std::uint64_t>& by_kind) const {
  for (const auto& [kind, count] : by_kind)
    make_gauge(metrics_, datacenter_, "state.config_entries", "Config entries, by kind.",
               {{"kind", kind}})
        .set(static_cast<double>(count));
}

void state_gauges::set(const messages::DatacenterUsage& usage) const {
  nodes_.set(static_cast<double>(usage.nodes()));
  services_.set(static_cast<double>(usage.services()));
  instances_.set(static_cast<double>(usage.service_instances()));
  billable_instances_.set(static_cast<double>(usage.billable_service_instances()));
  // Of other kinds there are as many as whoever registers services likes.
  for (const auto* kind : messages::mesh_kinds) {
    const auto found = usage.connect_service_instances().find(kind);
    make_gauge(metrics_, datacenter_, "state.connect_instances", "Service mesh instances, by kind.",
               {{"kind", kind}})
        .set(found == usage.connect_service_instances().end() ? 0
                                                              : static_cast<double>(found->second));
  }
}

void state_gauges::set(const messages::CaRoots& roots, std::int64_t unix_now_ns) const {
  for (const auto& root : roots.roots()) {
    if (!root.active())
      continue;
    const std::chrono::duration<double> lasts =
        std::chrono::nanoseconds(root.not_after() - unix_now_ns);
    root_lasts_.set(lasts.count());
    const std::chrono::duration<double> signs =
        std::chrono::seconds(messages::certificates::signing_end_unix_s(root)) -
        std::chrono::nanoseconds(unix_now_ns);
    signer_lasts_.set(signs.count());
  }
}

member_gauges::member_gauges(metrics_registry& metrics, const std::string& datacenter)
    : clients_(make_gauge(metrics, datacenter, "members.clients",
                          "Client agents that are alive in the LAN gossip pool.")),
      servers_(make_gauge(metrics, datacenter, "members.servers",
                          "Servers that are alive in the LAN gossip pool.")) {}

void member_gauges::take(const messages::MemberEvent& event) {
  const bool are_alive = event.kind() == messages::MemberEvent::JOINED ||
                         event.kind() == messages::MemberEvent::UPDATED;
  for (const auto& member : event.members()) {
    alive_servers_.erase(member.name());
    alive_clients_.erase(member.name());
    const auto role = member.tags().find("role");
    if (!are_alive || role == member.tags().end())
      continue;
    if (role->second == "consul")
      alive_servers_.insert(member.name());
    else if (role->second == "node")
      alive_clients_.insert(member.name());
  }
  servers_.set(static_cast<double>(alive_servers_.size()));
  clients_.set(static_cast<double>(alive_clients_.size()));
}

}  // namespace troupe::actors
