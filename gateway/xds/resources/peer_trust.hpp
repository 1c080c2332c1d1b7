// The peers whose services may call a service, as Envoy may be told of them. Pure.
#pragma once

#include <string>
#include <vector>

#include "gateway/xds/resources/proxy_resources.hpp"
#include "messages/envoy/tls.pb.h"

namespace troupe::gateway::xds {

using peer_list = google::protobuf::RepeatedPtrField<m::PeerTrustBundle>;

struct trusted_domain {
  std::string peer;  // empty: this cluster
  std::string name;
  std::string datacenter;
  std::string roots;  // PEM
  bool datacenter_only = false;

  // What the SPIFFE IDs of its services start with.
  std::string id_prefix() const {
    return "spiffe://" + name + "/" + (datacenter_only ? "ns/default/dc/" + datacenter + "/" : "");
  }
};

// Encoded anew, without those that cannot be read: Envoy would reject the whole secret.
std::string peer_roots(const m::PeerTrustBundle& peer);

// This cluster's first. Leaves out a peer without usable roots or SPIFFE IDs of its own.
std::vector<trusted_domain> trusted_domains(const m::ProxyConfig& config, const peer_list& peers);

// Each root counts only for the SPIFFE IDs of its own domain.
void trust_callers_of(
    const std::vector<trusted_domain>& domains,
    envoy::extensions::transport_sockets::tls::v3::CertificateValidationContext& into);

}  // namespace troupe::gateway::xds
