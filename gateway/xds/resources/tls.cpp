#include "gateway/xds/resources/tls.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "actors/authorization/spiffe_id.hpp"
#include "gateway/xds/resources/envoy_values.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway::xds {

namespace {

constexpr const char* roots_secret = "connect-roots";

// IANA's names and BoringSSL's.
constexpr std::pair<std::string_view, const char*> cipher_suite_names[] = {
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305"},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305"},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256"},
    {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256"},
    {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", "ECDHE-ECDSA-AES128-SHA"},
    {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", "ECDHE-RSA-AES128-SHA"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384"},
    {"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", "ECDHE-ECDSA-AES256-SHA"},
    {"TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", "ECDHE-RSA-AES256-SHA"},
    {"TLS_RSA_WITH_AES_128_GCM_SHA256", "AES128-GCM-SHA256"},
    {"TLS_RSA_WITH_AES_128_CBC_SHA", "AES128-SHA"},
    {"TLS_RSA_WITH_AES_256_GCM_SHA384", "AES256-GCM-SHA384"},
    {"TLS_RSA_WITH_AES_256_CBC_SHA", "AES256-SHA"}};

std::string leaf_secret_name(const m::LeafCertificate& leaf) {
  return "connect-leaf:" + leaf.service();
}

std::string terminated_pem(const std::string& pem) {
  return pem.ends_with('\n') ? pem : pem + '\n';
}

m::result<tls_v3::TlsParameters::TlsProtocol> tls_version_of(const std::string& name) {
  auto version = tls_v3::TlsParameters::TLS_AUTO;
  if (!name.empty() && !tls_v3::TlsParameters::TlsProtocol_Parse(name, &version))
    return m::failure{m::errc::failed, "Envoy has no TLS version " + m::go_quote(name)};
  return version;
}

// Also without peers, so that an export does not change the listener.
std::string add_caller_roots(const m::ProxyConfig& config, served_identity served,
                             resource_set& out) {
  auto name = std::string(roots_secret) + ":" + served.leaf.service();
  if (out.has(resource_type::secret, name))
    return name;
  const auto domains = trusted_domains(config, served.peers);
  for (const auto& peer : served.peers) {
    if (std::ranges::find(domains, peer.peer(), &trusted_domain::peer) == domains.end())
      out.warn("peer " + m::go_quote(peer.peer()) +
               " has no usable roots or trust domain, so its services are denied");
  }
  tls_v3::Secret secret;
  secret.set_name(name);
  trust_callers_of(domains, *secret.mutable_validation_context());
  out.add(resource_type::secret, name, secret);
  return name;
}

// Empty: it has none.
std::string add_peer_roots(const m::PeerTrustBundle& peer, resource_set& out) {
  auto name = "peer-roots:" + peer.peer();
  if (out.has(resource_type::secret, name))
    return name;
  const auto roots = peer_roots(peer);
  if (roots.empty())
    return {};
  tls_v3::Secret secret;
  secret.set_name(name);
  secret.mutable_validation_context()->mutable_trusted_ca()->set_inline_string(roots);
  out.add(resource_type::secret, name, secret);
  return name;
}

void require_server_identity(const m::ProxyConfig& config, const m::ProxyTarget& target,
                             tls_v3::CommonTlsContext& common, resource_set& out) {
  auto& validation = *common.mutable_combined_validation_context();
  const auto accept = [&validation](const std::string& id) {
    auto& name =
        *validation.mutable_default_validation_context()->add_match_typed_subject_alt_names();
    name.set_san_type(tls_v3::SubjectAltNameMatcher::URI);
    name.mutable_matcher()->set_exact(id);
  };
  const auto roots = target.has_peer() ? add_peer_roots(target.peer(), out) : roots_secret;
  refer_to_secret(roots.empty() ? roots_secret : roots,
                  *validation.mutable_validation_context_sds_secret_config());
  if (target.has_peer() && (roots.empty() || target.spiffe_id().empty()))
    return accept("the peer has named no service");
  // A target has no ID until its instances are known, and their arrival should not change it.
  accept(target.spiffe_id().empty()
             ? actors::format_service_spiffe_id(config.trust_domain(), target.datacenter(),
                                                target.service())
             : target.spiffe_id());
  for (const auto& id : target.other_spiffe_ids())
    accept(id);
}

}  // namespace

std::string add_leaf_secret(const m::LeafCertificate& leaf, resource_set& out) {
  tls_v3::Secret secret;
  secret.set_name(leaf_secret_name(leaf));
  auto& pair = *secret.mutable_tls_certificate();
  pair.mutable_certificate_chain()->set_inline_string(terminated_pem(leaf.cert_pem()));
  pair.mutable_private_key()->set_inline_string(terminated_pem(leaf.private_key_pem()));
  out.add(resource_type::secret, secret.name(), secret);
  return secret.name();
}

void add_roots_secret(const m::ProxyConfig& config, resource_set& out) {
  tls_v3::Secret secret;
  secret.set_name(roots_secret);
  auto& bundle =
      *secret.mutable_validation_context()->mutable_trusted_ca()->mutable_inline_string();
  for (const auto& root : config.roots())
    bundle += terminated_pem(root);
  out.add(resource_type::secret, secret.name(), secret);
}

void set_ads_source(envoy::config::core::v3::ConfigSource& source) {
  source.mutable_ads();
  source.set_resource_api_version(envoy::config::core::v3::V3);
}

void refer_to_secret(const std::string& name, tls_v3::SdsSecretConfig& into) {
  into.set_name(name);
  set_ads_source(*into.mutable_sds_config());
}

m::result<void> set_tls_parameters(const m::MeshDirectionalTls& wanted,
                                   tls_v3::TlsParameters& into) {
  const auto lowest = tls_version_of(wanted.tls_min_version());
  const auto highest = tls_version_of(wanted.tls_max_version());
  if (!lowest || !highest)
    return (lowest ? highest : lowest).error();
  into.set_tls_minimum_protocol_version(*lowest);
  into.set_tls_maximum_protocol_version(*highest);
  // As a client, Envoy's default maximum is 1.2, which would leave no version.
  if (*lowest == tls_v3::TlsParameters::TLSv1_3 && *highest == tls_v3::TlsParameters::TLS_AUTO)
    into.set_tls_maximum_protocol_version(*lowest);
  for (const auto& suite : wanted.cipher_suites()) {
    const auto* known = std::ranges::find_if(
        cipher_suite_names, [&](const auto& names) { return names.first == suite; });
    if (known == std::end(cipher_suite_names))
      return m::failure{m::errc::failed, "Envoy has no cipher suite " + m::go_quote(suite)};
    into.add_cipher_suites(known->second);
  }
  return {};
}

void set_tls_socket(const google::protobuf::Message& context,
                    envoy::config::core::v3::TransportSocket& into) {
  into.Clear();
  into.set_name("tls");
  pack(context, *into.mutable_typed_config());
}

m::result<void> require_mtls(const m::ProxyConfig& config, served_identity served,
                             const std::string& protocol,
                             envoy::config::listener::v3::FilterChain& chain, resource_set& out) {
  tls_v3::DownstreamTlsContext context;
  auto& common = *context.mutable_common_tls_context();
  if (auto set = set_tls_parameters(config.mesh().tls().incoming(), *common.mutable_tls_params());
      !set)
    return set;
  refer_to_secret(add_leaf_secret(served.leaf, out),
                  *common.add_tls_certificate_sds_secret_configs());
  refer_to_secret(add_caller_roots(config, served, out),
                  *common.mutable_validation_context_sds_secret_config());
  if (values::is_http2(protocol))
    common.add_alpn_protocols("h2");
  if (values::is_http2(protocol) || protocol == "http")
    common.add_alpn_protocols("http/1.1");
  context.mutable_require_client_certificate()->set_value(true);
  // A resumed session skips verification, so it could outlive a certificate or its root.
  context.set_disable_stateless_session_resumption(true);
  context.set_disable_stateful_session_resumption(true);
  set_tls_socket(context, *chain.mutable_transport_socket());
  return {};
}

m::result<void> dial_with_mtls(const m::ProxyConfig& config, const m::ProxyTarget& target,
                               envoy::config::core::v3::TransportSocket& into, resource_set& out) {
  constexpr std::size_t longest_sni = 255;
  tls_v3::UpstreamTlsContext context;
  auto& common = *context.mutable_common_tls_context();
  auto& parameters = *common.mutable_tls_params();
  if (auto set = set_tls_parameters(config.mesh().tls().outgoing(), parameters); !set)
    return set;
  // So that a mesh that requires TLS 1.3 only of incoming connections can reach itself.
  if (config.mesh().tls().incoming().tls_min_version() == "TLSv1_3" &&
      parameters.tls_maximum_protocol_version() == tls_v3::TlsParameters::TLS_AUTO)
    parameters.set_tls_maximum_protocol_version(tls_v3::TlsParameters::TLSv1_3);
  refer_to_secret(leaf_secret_name(config.leaf()),
                  *common.add_tls_certificate_sds_secret_configs());
  require_server_identity(config, target, common, out);
  if (target.sni().size() <= longest_sni && values::is_single_line(target.sni()))
    context.set_sni(target.sni());
  context.mutable_max_session_keys()->set_value(0);
  set_tls_socket(context, into);
  return {};
}

}  // namespace troupe::gateway::xds
