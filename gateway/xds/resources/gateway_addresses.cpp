#include "gateway/xds/resources/gateway_addresses.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/core.h>

#include "messages/go_compat/go_flags.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

using google::protobuf::Struct;
using google::protobuf::Value;

// As Consul reads them: keys without case, numbers and booleans also in quotes.
class gateway_options {
 public:
  gateway_options(const Struct& config, resource_set& out) : config_(config), out_(out) {}

  const Value* find(const std::string& key) const {
    const std::string prefix = "envoy_gateway_";
    const auto alias =
        key.starts_with(prefix) ? "envoy_mesh_gateway_" + key.substr(prefix.size()) : key;
    for (const auto& wanted : {key, alias}) {
      for (const auto& [name, value] : config_.fields()) {
        if (m::folded(name) == wanted && !value.has_null_value())
          return &value;
      }
    }
    return nullptr;
  }

  std::string text(const std::string& key) const {
    const auto* value = find(key);
    return value == nullptr ? std::string() : value->string_value();
  }

  bool flag(const std::string& key, bool if_invalid) const {
    const auto* value = find(key);
    if (value == nullptr || value->has_bool_value())
      return value != nullptr && value->bool_value();
    if (value->has_number_value())
      return value->number_value() != 0;
    const auto parsed = m::parse_go_bool(value->string_value());
    if (!parsed)
      out_.warn(fmt::format("Config.{} must be true or false; it counts as {}", key, if_invalid));
    return parsed.value_or(if_invalid);
  }

  // 0: not set.
  std::uint32_t number(const std::string& key) const {
    const auto* value = find(key);
    if (value == nullptr)
      return 0;
    const double given = value->number_value();
    if (value->has_number_value() && given >= 0 && given <= INT32_MAX && given == std::floor(given))
      return static_cast<std::uint32_t>(given);
    const auto& digits = value->string_value();
    std::int32_t parsed = 0;
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), parsed);
    if (read.ec == std::errc{} && read.ptr == digits.data() + digits.size() && parsed >= 0)
      return static_cast<std::uint32_t>(parsed);
    out_.warn(fmt::format("Config: {} must be a whole number; it is ignored", key));
    return 0;
  }

 private:
  const Struct& config_;
  resource_set& out_;
};

// HCL blocks arrive as lists of objects.
Struct merged_blocks(const Value& value) {
  Struct merged = value.struct_value();
  for (const auto& block : value.list_value().values())
    merged.MergeFrom(block.struct_value());
  return merged;
}

std::vector<gateway_address> wanted_addresses(const m::NodeService& service, resource_set& out) {
  const gateway_options options(service.proxy().config(), out);
  std::vector<gateway_address> all;
  if (!options.flag("envoy_gateway_no_default_bind", true))
    all.push_back(
        {"default", service.address().empty() ? "0.0.0.0" : service.address(), service.port()});
  if (options.flag("envoy_gateway_bind_tagged_addresses", false)) {
    for (const auto& [name, tagged] : service.tagged_addresses()) {
      if (!name.starts_with("consul-virtual"))
        all.push_back({name, tagged.address(), tagged.port()});
    }
  }
  const auto* more = options.find("envoy_gateway_bind_addresses");
  if (more == nullptr)
    return all;
  if (!more->has_struct_value() && !more->has_list_value())
    out.warn("Config.envoy_gateway_bind_addresses must be an object; it is ignored");
  const auto named = merged_blocks(*more);
  for (const auto& [name, value] : named.fields()) {
    const auto fields = merged_blocks(value);
    const gateway_options one(fields, out);
    all.push_back({name, one.text("address"), static_cast<int>(one.number("port"))});
  }
  return all;
}

// Envoy's logical DNS takes exactly one host name.
void set_dns_discovery(const gateway_options& options, cluster_message& cluster,
                       resource_set& out) {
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

void set_gateway_keepalive(const gateway_options& options, cluster_message& cluster) {
  if (!options.flag("envoy_gateway_remote_tcp_enable_keepalive", false))
    return;
  auto& keepalive = *cluster.mutable_upstream_connection_options()->mutable_tcp_keepalive();
  if (const auto time = options.number("envoy_gateway_remote_tcp_keepalive_time"))
    keepalive.mutable_keepalive_time()->set_value(time);
  if (const auto interval = options.number("envoy_gateway_remote_tcp_keepalive_interval"))
    keepalive.mutable_keepalive_interval()->set_value(interval);
  if (const auto probes = options.number("envoy_gateway_remote_tcp_keepalive_probes"))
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
  const gateway_options options(config.service().proxy().config(), out);
  auto cluster = make_cluster(name, target, protocol, out);
  if (target.connect_timeout() <= 0) {
    const auto given = options.number("connect_timeout_ms");
    const auto ms = given > 0 ? given : 5'000;
    cluster.mutable_connect_timeout()->set_seconds(ms / 1'000);
    cluster.mutable_connect_timeout()->set_nanos(static_cast<std::int32_t>(ms % 1'000 * 1'000'000));
  }
  set_dns_discovery(options, cluster, out);
  set_gateway_keepalive(options, cluster);
  return cluster;
}

}  // namespace troupe::gateway::xds
