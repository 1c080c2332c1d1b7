#include "gateway/xds/resources/authz_filter.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/dead_instances.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "gateway/xds/resources/settings_report.hpp"
#include "messages/extensions/authz_rules.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

namespace http_authz_v3 = envoy::extensions::filters::http::ext_authz::v3;
using envoy::type::matcher::v3::ListStringMatcher;
using google::protobuf::RepeatedPtrField;

void set_check_timeout(const m::AuthzArguments::Target& target, google::protobuf::Duration& into) {
  values::set_duration(target.timeout() > 0 ? target.timeout() : 1000 * values::ns_per_ms, into);
}

void add_check_headers(const RepeatedPtrField<m::AuthzArguments::Header>& wanted,
                       RepeatedPtrField<envoy::config::core::v3::HeaderValue>& into) {
  for (const auto& each : wanted) {
    auto& header = *into.Add();
    header.set_key(m::folded(each.key()));
    header.set_value(values::escape_stray_percents(each.value(), m::format_origin::written));
  }
}

// Envoy rejects an empty list. It compares with names in lower case, so case never counts.
template <class Owner>
void match_header_names(const RepeatedPtrField<m::AuthzArguments::Matcher>& wanted, Owner& owner,
                        ListStringMatcher* (Owner::*list)()) {
  for (const auto& each : wanted) {
    auto& pattern = *(owner.*list)()->add_patterns();
    if (!each.safe_regex().empty())
      pattern.mutable_safe_regex()->set_regex("(?i)" + each.safe_regex());
    else if (!each.prefix().empty())
      pattern.set_prefix(m::folded(each.prefix()));
    else if (!each.suffix().empty())
      pattern.set_suffix(m::folded(each.suffix()));
    else if (!each.contains().empty())
      pattern.set_contains(m::folded(each.contains()));
    else
      pattern.set_exact(m::folded(each.exact()));
  }
}

void set_http_check(const m::AuthzArguments::HttpService& wanted, const std::string& cluster,
                    http_authz_v3::ExtAuthz& filter) {
  auto& service = *filter.mutable_http_service();
  service.mutable_server_uri()->set_uri(cluster);  // required, but not used
  service.mutable_server_uri()->set_cluster(cluster);
  set_check_timeout(wanted.target(), *service.mutable_server_uri()->mutable_timeout());
  if (wanted.target().uri().empty())
    set_check_retries(service.server_uri().timeout(), *service.mutable_retry_policy());
  service.set_path_prefix(wanted.path_prefix());
  add_check_headers(wanted.authorization_request().headers_to_add(),
                    *service.mutable_authorization_request()->mutable_headers_to_add());
  match_header_names(wanted.authorization_request().allowed_headers(), filter,
                     &http_authz_v3::ExtAuthz::mutable_allowed_headers);
  using lists = http_authz_v3::AuthorizationResponse;
  const auto& from = wanted.authorization_response();
  auto& to = *service.mutable_authorization_response();
  match_header_names(from.allowed_upstream_headers(), to, &lists::mutable_allowed_upstream_headers);
  match_header_names(from.allowed_upstream_headers_to_append(), to,
                     &lists::mutable_allowed_upstream_headers_to_append);
  match_header_names(from.allowed_client_headers(), to, &lists::mutable_allowed_client_headers);
  match_header_names(from.allowed_client_headers_on_success(), to,
                     &lists::mutable_allowed_client_headers_on_success);
  match_header_names(from.dynamic_metadata_from_headers(), to,
                     &lists::mutable_dynamic_metadata_from_headers);
}

// What the HTTP filter and the network filter both have.
template <class Filter>
Filter basic_authz_filter(const m::AuthzArguments::Settings& wanted, const std::string& cluster) {
  Filter filter;
  filter.set_stat_prefix(wanted.stat_prefix().empty() ? "response" : wanted.stat_prefix());
  filter.set_include_peer_certificate(wanted.include_peer_certificate());
  filter.set_bootstrap_metadata_labels_key(wanted.bootstrap_metadata_labels_key());
  if (wanted.has_grpc_service()) {
    auto& service = *filter.mutable_grpc_service();
    service.mutable_envoy_grpc()->set_cluster_name(cluster);
    service.mutable_envoy_grpc()->set_authority(wanted.grpc_service().authority());
    set_check_timeout(wanted.grpc_service().target(), *service.mutable_timeout());
    if (wanted.grpc_service().target().uri().empty())
      set_check_retries(service.timeout(), *service.mutable_retry_policy());
    add_check_headers(wanted.grpc_service().initial_metadata(),
                      *service.mutable_initial_metadata());
  }
  return filter;
}

authz_cluster add_loopback_cluster(const std::string& uri, const std::string& protocol,
                                   resource_set& out) {
  const auto [host, port] = m::extensions::parse_target_uri(uri);
  envoy::config::core::v3::Address address;
  values::set_address(host, port, address);
  // The name is the default authority, so it has no colon.
  const auto name =
      fmt::format("local_ext_authz_{}_{}{}", protocol, port, host == "::1" ? "_v6" : "");
  add_cluster(make_static_cluster(name, address, 0, protocol), out);
  return {name};
}

}  // namespace

m::result<authz_cluster> add_authz_cluster(const m::ProxyConfig& config,
                                           const m::AuthzArguments& wanted, resource_set& out) {
  const auto& target = m::extensions::authz_target(wanted);
  const bool is_grpc = wanted.config().has_grpc_service();
  if (!target.uri().empty())
    return add_loopback_cluster(target.uri(), is_grpc ? "grpc" : "http", out);
  const auto* upstream = m::extensions::authz_upstream(config, target.service().name());
  if (upstream == nullptr || !upstream->has_chain()) {
    const bool is_unknown = upstream != nullptr && upstream->unknown();
    out.set_partial(out.is_partial() || is_unknown);
    return authz_cluster{"unavailable~ext-authz", is_unknown};
  }
  if (upstream->has_routes() || upstream->splits_size() > 1)
    out.warn(about(*upstream) + "ext-authz calls only the first target of its default route");
  if (!is_grpc || values::is_http2(protocol_of(*upstream)))
    return authz_cluster{cluster_name_of(*upstream), upstream->unknown()};
  // gRPC needs clusters that speak HTTP/2, whatever the service's protocol is.
  auto copy = *upstream;
  copy.mutable_chain()->set_customization_hash("ext-authz");
  (*copy.mutable_definition()->mutable_config()->mutable_fields())["protocol"].set_string_value(
      "grpc");
  if (auto added = add_upstream_clusters(config, copy, out); !added)
    return added.error();
  return authz_cluster{cluster_name_of(copy), upstream->unknown()};
}

http_authz_v3::ExtAuthz http_authz_filter(const m::AuthzArguments::Settings& wanted,
                                          const std::string& cluster) {
  auto filter = basic_authz_filter<http_authz_v3::ExtAuthz>(wanted, cluster);
  if (wanted.has_http_service())
    set_http_check(wanted.http_service(), cluster, filter);
  filter.set_clear_route_cache(wanted.clear_route_cache());
  *filter.mutable_metadata_context_namespaces() = wanted.metadata_context_namespaces();
  filter.add_metadata_context_namespaces("consul");
  if (wanted.status_on_error() != 0)
    filter.mutable_status_on_error()->set_code(
        static_cast<envoy::type::v3::StatusCode>(wanted.status_on_error()));
  if (wanted.has_with_request_body()) {
    auto& body = *filter.mutable_with_request_body();
    body.set_max_request_bytes(wanted.with_request_body().max_request_bytes());
    body.set_allow_partial_message(wanted.with_request_body().allow_partial_message());
    body.set_pack_as_bytes(wanted.with_request_body().pack_as_bytes());
  }
  return filter;
}

envoy::extensions::filters::network::ext_authz::v3::ExtAuthz network_authz_filter(
    const m::AuthzArguments::Settings& wanted, const std::string& cluster) {
  return basic_authz_filter<envoy::extensions::filters::network::ext_authz::v3::ExtAuthz>(wanted,
                                                                                          cluster);
}

}  // namespace troupe::gateway::xds
