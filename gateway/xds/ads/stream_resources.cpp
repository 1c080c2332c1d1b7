#include "gateway/xds/ads/stream_resources.hpp"

#include <algorithm>
#include <utility>

#include "gateway/xds/resources/proxy_resources.hpp"
#include "gateway/xds/resources/proxyless.hpp"
#include "messages/envoy/listener.pb.h"
#include "messages/failure_text.hpp"
#include "messages/mesh/proxyless.hpp"

namespace troupe::gateway::xds {

namespace {

// A custom public listener may claim any name and direction, but it always ends TLS.
bool is_outbound_listener(const std::string& bytes) {
  envoy::config::listener::v3::Listener listener;
  return listener.ParseFromString(bytes) &&
         listener.traffic_direction() == envoy::config::core::v3::OUTBOUND &&
         !listener.default_filter_chain().has_transport_socket() &&
         std::ranges::none_of(listener.filter_chains(),
                              [](const auto& chain) { return chain.has_transport_socket(); });
}

// So that a sidecar's endpoints and certificate stay current.
m::result<resource_set> build_without_inbound_settings(m::ProxyConfig config) {
  config.clear_intentions();
  config.clear_jwt_providers();
  config.set_default_allow(false);
  config.mutable_service()->mutable_proxy()->mutable_config()->mutable_fields()->erase(
      "envoy_public_listener_json");
  return build_resources(config);
}

}  // namespace

stream_resources resources_for(const m::ProxyConfig& config, const resource_store& previous) {
  if (m::is_proxyless(config.service()))
    return {build_proxyless_resources(config), {}};
  auto built = build_resources(config);
  if (built)
    return {*std::move(built), {}};
  auto problem = m::text_of(built.error());
  const bool is_gateway = config.service().kind() != "connect-proxy";
  if (!is_gateway)
    built = build_without_inbound_settings(config);
  auto resources = built ? *std::move(built) : previous.to_set();
  remove_inbound(resources, is_gateway);
  return {std::move(resources), std::move(problem)};
}

void remove_inbound(resource_set& resources, bool is_gateway) {
  std::erase_if(resources.of(resource_type::listener), [is_gateway](const auto& listener) {
    return is_gateway || !is_outbound_listener(listener.second.bytes);
  });
  // Then requests fail on the connections that are still draining, too.
  std::erase_if(resources.of(resource_type::extension), [](const auto& filter) {
    return !filter.first.starts_with(envoy_extension_prefix);
  });
  resources.set_partial(false);  // or the removals would wait
}

}  // namespace troupe::gateway::xds
