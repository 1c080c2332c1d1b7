// Targets that are reached through mesh gateways: those in other datacenters and in peers. Pure.
#pragma once

#include <string>

#include "actors/mesh/proxy_config/upstream_builder.hpp"

namespace troupe::actors::proxy_config {

using instance_list = google::protobuf::RepeatedPtrField<m::CheckServiceNode>;

watched<m::ServiceHealth> watch_mesh_gateways(const std::string& datacenter, watch_source& watches);

// `out` has the endpoints of a service in another datacenter. They are replaced by the gateways of
// `mode`, which is neither empty nor "none".
void route_through_gateways(const std::string& mode, const upstream_origin& origin,
                            watch_source& watches, m::ProxyTarget& out);

// `out` has its service, and the name of its peer. `instances` are the imported ones; null: they
// are looked up.
void build_peer_target(const std::string& mode, const upstream_origin& origin,
                       const instance_list* instances, watch_source& watches, m::ProxyTarget& out);

// Sets the endpoints, the SNI, the SPIFFE IDs and the protocol. Leaves out the instances whose
// names are not in the trust domain of out.peer(): a peer cannot lead a proxy to anybody else.
void add_imported_instances(const instance_list& instances, m::ProxyTarget& out);

// build_peer_target() for a peer that a config entry names. An ambiguous name leads nowhere.
void build_chain_peer_target(const std::string& mode, const upstream_origin& origin,
                             watch_source& watches, m::ProxyTarget& out);

}  // namespace troupe::actors::proxy_config
