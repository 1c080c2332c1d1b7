#include "gateway/xds/resources/dead_instances.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/opaque_config.hpp"
#include "gateway/xds/resources/routes.hpp"
#include "messages/envoy/previous_priorities.pb.h"
#include "messages/envoy/tcp_proxy.pb.h"

namespace troupe::gateway::xds {

namespace {

// Its value is the sidecar's number of attempts, since an earlier one may have been delivered, and
// the caller, since an application may relay the response of its own upstream.
constexpr const char* undelivered_header = "x-troupe-undelivered";

template <class Policy>
void set_default_retries(Policy& policy) {
  policy.set_retry_on("connect-failure");
  policy.mutable_num_retries()->set_value(3);
  policy.set_host_selection_retry_max_attempts(10);
  auto& others = *policy.add_retry_host_predicate();
  others.set_name("envoy.retry_host_predicates.previous_hosts");
  values::set_type("envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate",
                   *others.mutable_typed_config());
}

// After two attempts a request goes to the next priority; after one if it has few retries.
template <class Policy>
void leave_zone_on_retry(Policy& policy) {
  envoy::extensions::retry::priority::previous_priorities::v3::PreviousPrioritiesConfig settings;
  settings.set_update_frequency(policy.num_retries().value() < 2 ? 1 : 2);
  policy.mutable_retry_priority()->set_name("envoy.retry_priorities.previous_priorities");
  pack(settings, *policy.mutable_retry_priority()->mutable_typed_config());
}

bool prefers_locality(const m::ProxyUpstream& upstream) {
  return std::ranges::any_of(upstream.targets(),
                             [](const auto& each) { return each.second.prefers_locality(); });
}

void retry_undelivered(const m::ProxyConfig& config, route_v3::RouteAction& action) {
  if (!action.has_retry_policy())
    set_default_retries(*action.mutable_retry_policy());
  auto& policy = *action.mutable_retry_policy();
  // A terminating gateway has no leaf, and its instances have no sidecars.
  if (!config.has_leaf() || policy.retry_on().find("connect-failure") == std::string::npos)
    return;
  policy.mutable_retry_on()->append(",retriable-headers");
  auto& mark = *policy.add_retriable_headers();
  mark.set_name(undelivered_header);
  mark.mutable_string_match()->set_exact("1 " + config.leaf().service_uri());
}

}  // namespace

void mark_undelivered(http_manager& manager) {
  auto& mapper = *manager.mutable_local_reply_config()->add_mappers();
  mapper.mutable_filter()->mutable_response_flag_filter()->add_flags("UF");
  auto& mark = *mapper.add_headers_to_add()->mutable_header();
  mark.set_key(undelivered_header);
  mark.set_value("%UPSTREAM_REQUEST_ATTEMPT_COUNT% %DOWNSTREAM_PEER_URI_SAN%");
}

bool remove_undelivered_mark(http_manager& manager) {
  const auto& mappers = manager.local_reply_config().mappers();
  if (mappers.empty() || mappers[0].headers_to_add().empty() ||
      mappers[0].headers_to_add(0).header().key() != undelivered_header)
    return false;
  if (mappers.size() == 1)
    manager.clear_local_reply_config();
  else
    manager.mutable_local_reply_config()->mutable_mappers()->DeleteSubrange(0, 1);
  return true;
}

void retry_beyond_zone(const m::ProxyUpstream& upstream, listener_v3::FilterChain& chain) {
  constexpr std::uint32_t attempts = 20;
  envoy::extensions::filters::network::tcp_proxy::v3::TcpProxy proxy;
  auto& settings = *chain.mutable_filters()->rbegin()->mutable_typed_config();
  if (!prefers_locality(upstream) || !settings.UnpackTo(&proxy))
    return;
  // Each attempt ejects one instance, which takes a round trip to Envoy's main thread.
  proxy.mutable_max_connect_attempts()->set_value(attempts);
  values::set_duration(5 * values::ns_per_ms,
                       *proxy.mutable_backoff_options()->mutable_base_interval());
  pack(proxy, settings);
}

void set_check_retries(const google::protobuf::Duration& timeout,
                       envoy::config::core::v3::RetryPolicy& policy) {
  set_default_retries(policy);
  policy.set_retry_on("gateway-error,reset,connect-failure,refused-stream,unavailable");
  leave_zone_on_retry(policy);
  values::set_duration(values::ns_per_ms,
                       *policy.mutable_retry_back_off()->mutable_base_interval());
  // Envoy also takes it as the timeout of each attempt.
  *policy.mutable_retry_back_off()->mutable_max_interval() = timeout;
}

void add_retrying_routes(const m::ProxyConfig& config, route_v3::RouteConfiguration routes,
                         resource_set& out) {
  const auto& zoned = out.zoned_clusters();
  routes.add_response_headers_to_remove(undelivered_header);
  for (auto& host : *routes.mutable_virtual_hosts()) {
    for (auto& route : *host.mutable_routes()) {
      if (!route.has_route())
        continue;
      auto& action = *route.mutable_route();
      retry_undelivered(config, action);
      if (zoned.contains(action.cluster()) ||
          std::ranges::any_of(action.weighted_clusters().clusters(),
                              [&](const auto& each) { return zoned.contains(each.name()); }))
        leave_zone_on_retry(*action.mutable_retry_policy());
    }
  }
  out.add(resource_type::route, routes.name(), routes);
}

// Linux also applies it to a live receiver that keeps its window closed. So it is the default only
// for HTTP/2, which holds back streams instead.
void set_unacknowledged_timeout(const m::ProxyConfig& config, const std::string& protocol,
                                cluster_message& cluster) {
  const auto ms = opaque_config(config.service().proxy().config())
                      .number("unacknowledged_timeout_ms")
                      .value_or(values::is_http2(protocol) ? 30'000 : 0);
  if (ms == 0)
    return;
  auto& option = *cluster.mutable_upstream_bind_config()->add_socket_options();
  option.set_level(IPPROTO_TCP);
  option.set_name(TCP_USER_TIMEOUT);
  option.set_int_value(ms);
}

}  // namespace troupe::gateway::xds
