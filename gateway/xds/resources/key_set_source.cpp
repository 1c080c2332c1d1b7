#include "gateway/xds/resources/key_set_source.hpp"

#include <cstdint>
#include <string>
#include <utility>

#include <google/protobuf/util/time_util.h>

#include "actors/system/target_url.hpp"
#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/config_entry/kinds/jwt_provider.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/base64.hpp"

namespace troupe::gateway::xds {

namespace {

constexpr std::int64_t key_set_timeout_ns = 5'000'000'000;
// Envoy has no default roots. This is where Debian, Ubuntu, Alpine and Envoy's images keep them.
constexpr const char* system_roots_file = "/etc/ssl/certs/ca-certificates.crt";

google::protobuf::Duration duration_or(std::int64_t ns, std::int64_t if_zero) {
  return google::protobuf::util::TimeUtil::NanosecondsToDuration(ns != 0 ? ns : if_zero);
}

// As Envoy prints the address in a certificate; empty for a host name.
std::string canonical_ip_of(const std::string& host) {
  return m::ip_text(m::parse_ip(host));
}

void set_key_set_tls(const m::RemoteKeySet& remote, const std::string& host,
                     cluster_message& cluster) {
  tls_v3::UpstreamTlsContext context;
  auto& common = *context.mutable_common_tls_context();
  common.mutable_tls_params()->set_tls_maximum_protocol_version(tls_v3::TlsParameters::TLSv1_3);
  auto& validation = *common.mutable_validation_context();
  const auto& ca = remote.jwks_cluster().tls_certificates().trusted_ca();
  auto& roots = *validation.mutable_trusted_ca();
  if (!ca.environment_variable().empty())
    roots.set_environment_variable(ca.environment_variable());
  else if (!ca.inline_string().empty())
    roots.set_inline_string(ca.inline_string());
  else if (!ca.inline_bytes().empty())
    roots.set_inline_bytes(ca.inline_bytes());
  else
    roots.set_filename(ca.filename().empty() ? system_roots_file : ca.filename());
  const auto ip = canonical_ip_of(host);
  auto& name = *validation.add_match_typed_subject_alt_names();
  name.set_san_type(ip.empty() ? tls_v3::SubjectAltNameMatcher::DNS
                               : tls_v3::SubjectAltNameMatcher::IP_ADDRESS);
  name.mutable_matcher()->set_exact(ip.empty() ? m::folded(host) : ip);
  // Without SNI, a public server may present a certificate for another name.
  if (ip.empty() && (remote.use_sni() || !remote.jwks_cluster().has_tls_certificates()))
    context.set_sni(host);
  set_tls_socket(context, *cluster.mutable_transport_socket());
}

std::string add_key_set_cluster(const m::JwtProvider& provider, const actors::target_url& url,
                                resource_set& out) {
  const auto& remote = provider.json_web_key_set().remote();
  const auto& type = remote.jwks_cluster().discovery_type();
  cluster_message cluster;
  cluster.set_name("jwks_cluster_" + provider.name());
  if (!canonical_ip_of(url.host).empty()) {
    cluster.set_type(cluster_message::STATIC);
  } else {
    if (type == "STATIC")
      out.warn("jwt-provider " + provider.name() +
               ": DiscoveryType STATIC needs an IP address in the URI; STRICT_DNS is used");
    cluster.set_type(type == "LOGICAL_DNS" ? cluster_message::LOGICAL_DNS
                                           : cluster_message::STRICT_DNS);
    cluster.set_dns_lookup_family(cluster_message::V4_PREFERRED);
  }
  *cluster.mutable_connect_timeout() =
      duration_or(remote.jwks_cluster().connect_timeout(), key_set_timeout_ns);
  auto& assignment = *cluster.mutable_load_assignment();
  assignment.set_cluster_name(cluster.name());
  auto& endpoint = *assignment.add_endpoints()->add_lb_endpoints()->mutable_endpoint();
  auto& address = *endpoint.mutable_address()->mutable_socket_address();
  address.set_address(url.host);
  address.set_port_value(actors::port_number(url.port));
  if (url.uses_tls())
    set_key_set_tls(remote, url.host, cluster);
  add_cluster(cluster, out);
  return cluster.name();
}

void set_key_set_retries(const m::KeySetRetryPolicy& wanted,
                         envoy::config::core::v3::RetryPolicy& policy) {
  policy.mutable_num_retries()->set_value(static_cast<std::uint32_t>(wanted.num_retries()));
  const auto& intervals = wanted.retry_policy_back_off();
  auto& back_off = *policy.mutable_retry_back_off();
  *back_off.mutable_base_interval() =
      duration_or(intervals.base_interval(), m::config_entries::key_set_retry_ns);
  if (intervals.max_interval() != 0)
    *back_off.mutable_max_interval() = duration_or(intervals.max_interval(), 0);
}

m::result<void> set_remote_key_set(const m::JwtProvider& provider, jwt_v3::RemoteJwks& into,
                                   resource_set& out) {
  constexpr std::int64_t default_cache_ns = 300'000'000'000;
  const auto& remote = provider.json_web_key_set().remote();
  const auto url = actors::parse_target_url(remote.uri());
  if (!url)
    return m::failure{m::errc::failed, "its URI is invalid"};
  auto& uri = *into.mutable_http_uri();
  uri.set_uri(url->scheme + "://" + url->authority + url->target);
  uri.set_cluster(add_key_set_cluster(provider, *url, out));
  *uri.mutable_timeout() = duration_or(remote.request_timeout_ms() * 1'000'000, key_set_timeout_ns);
  *into.mutable_cache_duration() = duration_or(remote.cache_duration(), default_cache_ns);
  into.mutable_async_fetch()->set_fast_listener(remote.fetch_asynchronously());
  if (remote.has_retry_policy())
    set_key_set_retries(remote.retry_policy(), *into.mutable_retry_policy());
  return {};
}

}  // namespace

m::result<void> set_key_set_source(const m::JwtProvider& provider, jwt_v3::JwtProvider& into,
                                   resource_set& out) {
  const auto& keys = provider.json_web_key_set();
  if (keys.has_remote())
    return set_remote_key_set(provider, *into.mutable_remote_jwks(), out);
  if (!keys.local().filename().empty()) {
    into.mutable_local_jwks()->set_filename(keys.local().filename());
    return {};
  }
  auto text = m::decode_base64(keys.local().jwks());
  if (!text || text->empty())
    return m::failure{m::errc::failed, "it has no key set"};
  into.mutable_local_jwks()->set_inline_bytes(*std::move(text));
  return {};
}

}  // namespace troupe::gateway::xds
