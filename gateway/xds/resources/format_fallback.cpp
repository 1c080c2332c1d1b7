#include "gateway/xds/resources/format_fallback.hpp"

#include <algorithm>
#include <map>

#include "gateway/xds/resources/listeners.hpp"
#include "gateway/xds/resources/routes.hpp"
#include "gateway/xds/resources/suspects.hpp"
#include "messages/envoy/tcp_proxy.pb.h"
#include "messages/mesh/envoy_format.hpp"

namespace troupe::gateway::xds {

namespace {

// The logs of an escape hatch stay.
bool remove_generated_log(auto& owner) {
  if (owner.access_log().empty() || !owner.access_log(0).name().starts_with("Consul Listener "))
    return false;
  owner.clear_access_log();
  return true;
}

template <class Settings>
bool remove_filter_log(listener_v3::Filter& filter) {
  Settings settings;
  if (!filter.typed_config().UnpackTo(&settings) || !remove_generated_log(settings))
    return false;
  pack(settings, *filter.mutable_typed_config());
  return true;
}

// Calls `visit` with the additions and removals of each scope and direction.
void for_each_header_list(route_v3::RouteConfiguration& routes, const auto& visit) {
  const auto visit_scope = [&visit](auto& scope) {
    visit(*scope.mutable_request_headers_to_add(), *scope.mutable_request_headers_to_remove());
    visit(*scope.mutable_response_headers_to_add(), *scope.mutable_response_headers_to_remove());
  };
  for (auto& host : *routes.mutable_virtual_hosts()) {
    visit_scope(host);
    for (auto& route : *host.mutable_routes()) {
      visit_scope(route);
      if (route.route().has_weighted_clusters())
        std::ranges::for_each(
            *route.mutable_route()->mutable_weighted_clusters()->mutable_clusters(), visit_scope);
    }
  }
}

// Envoy parses a list of metadata keys even where it is escaped.
bool is_unverified_header(const std::string& value) {
  return value.find("_METADATA(") != std::string::npos ||
         !m::parse_envoy_format(value, m::format_use::gateway_header, m::format_origin::written)
              .error.empty();
}

}  // namespace

std::optional<std::string> access_log_fallback(const std::string& listener) {
  using envoy::extensions::filters::network::tcp_proxy::v3::TcpProxy;
  listener_v3::Listener parsed;
  if (!parsed.ParseFromString(listener))
    return std::nullopt;
  bool had_log = remove_generated_log(parsed);
  const auto remove_logs = [&had_log](listener_v3::FilterChain& chain) {
    for (auto& filter : *chain.mutable_filters())
      had_log |= remove_filter_log<http_manager>(filter) || remove_filter_log<TcpProxy>(filter);
  };
  std::ranges::for_each(*parsed.mutable_filter_chains(), remove_logs);
  if (parsed.has_default_filter_chain())
    remove_logs(*parsed.mutable_default_filter_chain());
  return had_log ? std::optional(serialized(parsed)) : std::nullopt;
}

std::optional<std::string> header_fallback(const std::string& routes, std::size_t attempt) {
  route_v3::RouteConfiguration parsed;
  if (!parsed.ParseFromString(routes))
    return std::nullopt;
  std::map<std::string, std::size_t> suspects;  // numbered
  for_each_header_list(parsed, [&](const header_additions& additions, const auto& /*removals*/) {
    for (const auto& each : additions) {
      if (is_unverified_header(each.header().value()))
        suspects.emplace(each.header().value(), suspects.size());
    }
  });
  const auto disabled = suspects_to_disable(suspects.size(), attempt);
  if (disabled.empty())
    return std::nullopt;
  for_each_header_list(parsed, [&](header_additions& additions, auto& removals) {
    header_additions kept;
    for (const auto& each : additions) {
      const auto found = suspects.find(each.header().value());
      if (found == suspects.end() || !disabled[found->second])
        *kept.Add() = each;
      else if (each.append_action() == header_additions::value_type::OVERWRITE_IF_EXISTS_OR_ADD)
        *removals.Add() = each.header().key();  // or the sender's value would pass
    }
    additions.Swap(&kept);
  });
  return serialized(parsed);
}

}  // namespace troupe::gateway::xds
