// What a gateway's Proxy.Config says of its listeners and of its connections out of the mesh.
#pragma once

#include <string>
#include <vector>

#include "gateway/xds/resources/clusters.hpp"
#include "gateway/xds/resources/proxy_resources.hpp"

namespace troupe::gateway::xds {

struct gateway_address {
  std::string name;
  std::string address;  // an IP address
  int port = 0;
};

// By name, each address and port once. An address may recur with another port.
std::vector<gateway_address> bind_addresses_of(const m::ProxyConfig& config, resource_set& out);
// Each address once, for a gateway whose config entry has the ports.
std::vector<std::string> bind_hosts_of(const m::ProxyConfig& config, resource_set& out);

// As make_cluster(), with the gateway's connect timeout, DNS discovery type and TCP keepalive.
cluster_message make_gateway_cluster(const m::ProxyConfig& config, const std::string& name,
                                     const m::ProxyTarget& target, const std::string& protocol,
                                     resource_set& out);
// These settings alone.
void set_gateway_options(const m::ProxyConfig& config, const m::ProxyTarget& target,
                         cluster_message& cluster, resource_set& out);

}  // namespace troupe::gateway::xds
