// Mesh certificates as SDS secrets, and the TLS contexts that refer to them.
#pragma once

#include <string>

#include "gateway/xds/resources/peer_trust.hpp"
#include "gateway/xds/resources/proxy_resources.hpp"
#include "messages/envoy/listener.pb.h"
#include "messages/envoy/tls.pb.h"

namespace troupe::gateway::xds {

namespace tls_v3 = envoy::extensions::transport_sockets::tls::v3;

// Returns the secret's name, which depends only on the service.
std::string add_leaf_secret(const m::LeafCertificate& leaf, resource_set& out);
void add_roots_secret(const m::ProxyConfig& config, resource_set& out);

// Resources that come over the proxy's own ADS stream.
void set_ads_source(envoy::config::core::v3::ConfigSource& source);
void refer_to_secret(const std::string& name, tls_v3::SdsSecretConfig& into);
// Versions and cipher suites as config entries spell them. Fails for one that Envoy lacks.
m::result<void> set_tls_parameters(const m::MeshDirectionalTls& wanted,
                                   tls_v3::TlsParameters& into);
// `context` is an UpstreamTlsContext or a DownstreamTlsContext.
void set_tls_socket(const google::protobuf::Message& context,
                    envoy::config::core::v3::TransportSocket& into);

struct served_identity {
  const m::LeafCertificate& leaf;
  const peer_list& peers;  // that its service is exported to
};

// Presents the leaf and requires a client certificate of the mesh, or of one of the peers.
m::result<void> require_mtls(const m::ProxyConfig& config, served_identity served,
                             const std::string& protocol,
                             envoy::config::listener::v3::FilterChain& chain, resource_set& out);
// Presents the proxy's own leaf and requires the target's SPIFFE ID, under its peer's roots if it
// has one.
m::result<void> dial_with_mtls(const m::ProxyConfig& config, const m::ProxyTarget& target,
                               envoy::config::core::v3::TransportSocket& into, resource_set& out);

}  // namespace troupe::gateway::xds
