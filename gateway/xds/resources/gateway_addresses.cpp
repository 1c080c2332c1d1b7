#include "gateway/xds/resources/gateway_addresses.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/core.h>

#include "gateway/xds/resources/dead_instances.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/opaque_config.hpp"
#include "messages/go_compat/go_flags.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

using google::protobuf::Struct;
using google::protobuf::Value;

// Each key "envoy_gateway_..." also has an older name.
const Value* find_gateway_key(const opaque_config& options, std::string_view suffix) {
  const auto* value = options.find(fmt::format("envoy_gateway_{}", suffix));
  return value != nullptr ? value : options.find(fmt::format("envoy_mesh_gateway_{}", suffix));
}

bool gateway_flag(const opaque_config& options, std::string_view suffix, bool if_invalid,
                  resource_set& out) {
  const auto* value = find_gateway_key(options, suffix);
  if (value == nullptr || value->has_bool_value())
    return value != nullptr && value->bool_value();
  if (value->has_number_value())
    return value->number_value() != 0;
  const auto parsed = m::parse_go_bool(value->string_value());
  if (!parsed)
    out.warn(fmt::format("Config key \"envoy_gateway_{}\" must be true or false; it counts as {}",
                         suffix, if_invalid));
  return parsed.value_or(if_invalid);
}

// HCL blocks arrive as lists of objects.
Struct merged_blocks(const Value& value) {
  Struct merged = value.struct_value();
  for (const auto& block : value.list_value().values())
    merged.MergeFrom(block.struct_value());
  return merged;
}

std::vector<gateway_address> wanted_addresses(const m::NodeService& service, resource_set& out) {
  const opaque_config options(service.proxy().config());
  std::vector<gateway_address> all;
  if (!gateway_flag(options, "no_default_bind", true, out))
    all.push_back(
        {"default", service.address().empty() ? "0.0.0.0" : service.address(), service.port()});
  if (gateway_flag(options, "bind_tagged_addresses", false, out)) {
    for (const auto& [name, tagged] : service.tagged_addresses()) {
      if (!name.starts_with("consul-virtual"))
        all.push_back({name, tagged.address(), tagged.port()});
    }
  }
  const auto* more = find_gateway_key(options, "bind_addresses");
  if (more == nullptr)
    return all;
  if (!more->has_struct_value() && !more->has_list_value())
    out.warn("Config.envoy_gateway_bind_addresses must be an object; it is ignored");
  const auto named = merged_blocks(*more);
  for (const auto& [name, value] : named.fields()) {
    const auto fields = merged_blocks(value);
    const opaque_config one(fields);
    all.push_back({name, one.text("address"), static_cast<int>(one.number("port").value_or(0))});
  }
  return all;
}

// Envoy's logical DNS takes exactly one host name.
void set_dns_discovery(const opaque_config& options, cluster_message& cluster, resource_set& out) {
  const auto wanted = m::folded(options.text("envoy_dns_discovery_type"));
  if (!wanted.empty() && wanted != "logical_dns" && wanted != "strict_dns")
    out.warn("Config.envoy_dns_discovery_type must be logical_dns or strict_dns; it is ignored");
  if (cluster.type() != cluster_message::STRICT_DNS &&
      cluster.type() != cluster_message::LOGICAL_DNS)
    return;
  const auto& groups = cluster.load_assignment().endpoints();
  const bool is_one = groups.size() == 1 && groups[0].lb_endpoints_size() == 1;
  cluster.set_type(is_one && wanted != "strict_dns" ? cluster_message::LOGICAL_DNS
                                                    : cluster_message::STRICT_DNS);
}

void set_gateway_keepalive(const opaque_config& options, cluster_message& cluster,
                           resource_set& out) {
  if (!gateway_flag(options, "remote_tcp_enable_keepalive", false, out))
    return;
  auto& keepalive = *cluster.mutable_upstream_connection_options()->mutable_tcp_keepalive();
  if (const auto time = options.number("envoy_gateway_remote_tcp_keepalive_time").value_or(0))
    keepalive.mutable_keepalive_time()->set_value(time);
  if (const auto interval =
          options.number("envoy_gateway_remote_tcp_keepalive_interval").value_or(0))
    keepalive.mutable_keepalive_interval()->set_value(interval);
  if (const auto probes = options.number("envoy_gateway_remote_tcp_keepalive_probes").value_or(0))
    keepalive.mutable_keepalive_probes()->set_value(probes);
}

}  // namespace

std::vector<gateway_address> bind_addresses_of(const m::ProxyConfig& config, resource_set& out) {
  auto wanted = wanted_addresses(config.service(), out);
  std::ranges::sort(wanted, {}, [](const gateway_address& each) {
    return std::tie(each.name, each.address, each.port);
  });
  std::set<std::pair<std::string, int>> seen;
  std::vector<gateway_address> all;
  for (auto& each : wanted) {
    const auto bytes = m::ip_address_bytes(each.address);
    if (bytes.empty() || each.port < 0 || each.port > UINT16_MAX)
      out.warn(fmt::format("bind address {}: cannot listen on {}, port {}; it needs an IP address",
                           m::go_quote(each.name), m::go_quote(each.address), each.port));
    else if (seen.emplace(bytes, each.port).second)
      all.push_back(std::move(each));
  }
  return all;
}

std::vector<std::string> bind_hosts_of(const m::ProxyConfig& config, resource_set& out) {
  std::set<std::string> seen;
  std::vector<std::string> hosts;
  for (auto& each : bind_addresses_of(config, out)) {
    if (seen.insert(m::ip_address_bytes(each.address)).second)
      hosts.push_back(std::move(each.address));
  }
  return hosts;
}

cluster_message make_gateway_cluster(const m::ProxyConfig& config, const std::string& name,
                                     const m::ProxyTarget& target, const std::string& protocol,
                                     resource_set& out) {
  auto cluster = make_cluster(name, target, protocol, out);
  set_unacknowledged_timeout(config, protocol, cluster);
  set_gateway_options(config, target, cluster, out);
  return cluster;
}

void set_gateway_options(const m::ProxyConfig& config, const m::ProxyTarget& target,
                         cluster_message& cluster, resource_set& out) {
  const opaque_config options(config.service().proxy().config());
  if (const auto ms = options.number("connect_timeout_ms").value_or(0);
      ms > 0 && target.connect_timeout() <= 0)
    values::set_duration(ms * values::ns_per_ms, *cluster.mutable_connect_timeout());
  set_dns_discovery(options, cluster, out);
  set_gateway_keepalive(options, cluster, out);
}

}  // namespace troupe::gateway::xds
