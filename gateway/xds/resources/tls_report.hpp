// Finds TLS settings that are valid one by one, but with which no handshake can succeed.
#pragma once

#include <string>
#include <string_view>

#include "gateway/xds/resources/proxy_resources.hpp"

namespace troupe::gateway::xds {

// How such a warning starts.
inline constexpr std::string_view no_handshake = "no TLS handshake can succeed";

// The mesh entry's Incoming against its Outgoing, and against the key of the mesh's certificates.
void report_mesh_tls(const m::ProxyConfig& config, resource_set& out);
// For a listener with a mesh certificate, whose clients are outside the mesh.
void report_listener_tls(const std::string& listener, const m::MeshDirectionalTls& wanted,
                         const m::LeafCertificate& leaf, resource_set& out);

}  // namespace troupe::gateway::xds
