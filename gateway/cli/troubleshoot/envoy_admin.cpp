#include "gateway/cli/troubleshoot/envoy_admin.hpp"

#include <charconv>
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/conversation.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response.hpp"
#include "gateway/cli/response_check.hpp"

namespace troupe::gateway::cli {

namespace {

using route_table = std::map<std::string, boost::json::object>;

// What is read of /config_dump, /clusters and /certs.
constexpr std::string_view admin_example = R"({
  "configs": [{"bootstrap": {"node": {"id": ""}}, "dynamic_route_configs": [{"route_config": {}}],
    "dynamic_active_clusters": [{"cluster": {"name": ""}}],
    "dynamic_listeners": [{"error_state": {"details": ""}, "active_state": {"listener":
      {"name": "", "traffic_direction": "", "address": {}, "filter_chains": [{}]}}}]}],
  "cluster_statuses": [{"name": "", "host_statuses": [{"health_status":
    {"eds_health_status": "", "failed_outlier_check": true, "failed_active_health_check": true}}]}],
  "certificates": [{"cert_chain": [{"valid_from": "", "expiration_time": ""}],
    "ca_cert": [{"valid_from": "", "expiration_time": ""}]}]})";

messages::result<std::string> admin_text(const std::string& endpoint, const char* path) {
  attention limit;
  limit.wait_at_most(std::chrono::seconds{30});
  const auto url = (endpoint.starts_with("http://") ? endpoint : "http://" + endpoint) + path;
  auto answer = converse({.unix_path = {}, .minding = &limit}, {.url = url}, {});
  if (answer && answer->status == 200)
    return std::move(answer->body);
  return messages::failure{
      messages::errc::io,
      fmt::format("Get \"{}\": {}", url,
                  answer ? fmt::format("status {}", answer->status) : answer.error().detail)};
}

messages::result<boost::json::object> admin_object(const std::string& endpoint, const char* path) {
  const auto text = admin_text(endpoint, path);
  if (!text)
    return text.error();
  auto parsed = parse_object(*text, admin_example);
  if (!parsed)
    return unreadable_response("GET", path, parsed.error().detail);
  return parsed;
}

// Filters and routes name their clusters at several depths.
void collect_clusters(const boost::json::value& value, const route_table& routes,
                      envoy_upstream& to) {
  if (const auto* list = value.if_array()) {
    for (const auto& each : *list)
      collect_clusters(each, routes, to);
  }
  const auto* fields = value.if_object();
  if (fields == nullptr)
    return;
  if (auto name = text_at(*fields, "cluster"); !name.empty())
    to.clusters.insert(std::move(name));
  for (const auto& each : objects_in(object_at(*fields, "weighted_clusters"), "clusters"))
    to.clusters.insert(text_at(each, "name"));
  if (const auto name = text_at(*fields, "route_config_name"); routes.contains(name))
    collect_clusters(routes.at(name), {}, to);
  else if (!name.empty())
    to.missing_route = name;
  for (const auto& each : *fields) {
    if (each.key() != "http_filters" && each.key() != "access_log")
      collect_clusters(each.value(), routes, to);
  }
}

// A listener is named ID:ADDRESS:PORT, or ID:PATH.
std::string upstream_id_of(const boost::json::object& listener) {
  const auto address = object_at(listener, "address");
  const auto socket = object_at(address, "socket_address");
  const auto place = socket.empty()
                         ? text_at(object_at(address, "pipe"), "path")
                         : text_at(socket, "address") + ':' + number_at(socket, "port_value");
  const auto name = text_at(listener, "name");
  return name.substr(0, name.rfind(':' + place));
}

void add_upstreams_of(const boost::json::object& listener, const route_table& routes,
                      envoy_state& to) {
  if (text_at(listener, "traffic_direction") != "OUTBOUND")
    return;
  const auto id = upstream_id_of(listener);
  if (id != "outbound_listener") {
    to.upstreams.emplace_back().id = id;
    collect_clusters(listener, routes, to.upstreams.back());
    return;
  }
  for (const auto& chain : objects_in(listener, "filter_chains")) {
    envoy_upstream upstream;
    for (const auto& range : objects_in(object_at(chain, "filter_chain_match"), "prefix_ranges"))
      upstream.addresses.push_back(text_at(range, "address_prefix"));
    collect_clusters(chain, routes, upstream);
    if (!upstream.addresses.empty())
      to.upstreams.push_back(std::move(upstream));
  }
}

void read_config_dump(const boost::json::object& dump, envoy_state& to) {
  boost::json::object all;  // the sections have no key in common that matters here
  for (const auto& section : objects_in(dump, "configs"))
    all.insert(section.begin(), section.end());
  to.proxy_id = text_at(object_at(object_at(all, "bootstrap"), "node"), "id");
  route_table routes;
  for (const auto& each : objects_in(all, "dynamic_route_configs")) {
    auto config = object_at(each, "route_config");
    routes[text_at(config, "name")] = config;
  }
  for (const auto& each : objects_in(all, "dynamic_active_clusters")) {
    const auto cluster = object_at(each, "cluster");
    to.clusters[text_at(cluster, "name")].members =
        strings_in(object_at(object_at(cluster, "cluster_type"), "typed_config"), "clusters");
  }
  for (const auto& each : objects_in(all, "dynamic_listeners")) {
    add_upstreams_of(object_at(object_at(each, "active_state"), "listener"), routes, to);
    if (const auto why = text_at(object_at(each, "error_state"), "details"); !why.empty())
      to.errors.push_back(fmt::format("listener {}: {}", text_at(each, "name"), why));
  }
}

void read_cluster_hosts(const boost::json::object& listed, envoy_state& to) {
  for (const auto& each : objects_in(listed, "cluster_statuses")) {
    auto& cluster = to.clusters[text_at(each, "name")];
    for (const auto& host : objects_in(each, "host_statuses")) {
      const auto health = object_at(host, "health_status");
      const auto reported = text_at(health, "eds_health_status");
      const bool is_ejected = bool_at(health, "failed_outlier_check");
      const bool is_down = reported == "UNHEALTHY" || reported == "DRAINING" ||
                           reported == "TIMEOUT" || bool_at(health, "failed_active_health_check");
      ++cluster.endpoints;
      cluster.ejected += is_ejected ? 1 : 0;
      cluster.healthy += is_ejected || is_down ? 0 : 1;
    }
  }
}

// Lines of "name: value". Those of histograms have no number there.
void read_stat_lines(const std::string& text, envoy_state& to) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    const auto colon = line.rfind(": ");
    std::uint64_t value = 0;
    if (colon != std::string::npos &&
        std::from_chars(line.data() + colon + 2, line.data() + line.size(), value).ec ==
            std::errc())
      to.stats[line.substr(0, colon)] = value;
  }
}

}  // namespace

std::uint64_t envoy_state::stat(const std::string& name) const {
  const auto found = stats.find(name);
  return found == stats.end() ? 0 : found->second;
}

messages::result<envoy_state> read_envoy_state(const std::string& endpoint) {
  const auto dump = admin_object(endpoint, "/config_dump");
  const auto clusters = dump ? admin_object(endpoint, "/clusters?format=json") : dump.error();
  const auto certificates = clusters ? admin_object(endpoint, "/certs") : clusters.error();
  const auto stats = certificates ? admin_text(endpoint, "/stats?usedonly") : certificates.error();
  if (!stats)
    return stats.error();
  envoy_state state;
  read_config_dump(*dump, state);
  read_cluster_hosts(*clusters, state);
  read_stat_lines(*stats, state);
  for (const auto& context : objects_in(*certificates, "certificates")) {
    for (auto& each : objects_in(context, "cert_chain"))
      state.certificates.push_back(std::move(each));
    for (auto& each : objects_in(context, "ca_cert"))
      state.authorities.push_back(std::move(each));
  }
  return state;
}

}  // namespace troupe::gateway::cli
