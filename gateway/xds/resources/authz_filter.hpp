// builtin/ext-authz as Envoy's filters, and the cluster that they call. Pure.
#pragma once

#include <string>

#include "gateway/xds/resources/proxy_resources.hpp"
#include "messages/envoy/http_ext_authz.pb.h"
#include "messages/envoy/network_ext_authz.pb.h"
#include "messages/extensions/arguments.pb.h"

namespace troupe::gateway::xds {

struct authz_cluster {
  std::string name;  // if no cluster has it, every check fails
  bool is_unknown = false;
};

m::result<authz_cluster> add_authz_cluster(const m::ProxyConfig& config,
                                           const m::AuthzArguments& wanted, resource_set& out);

envoy::extensions::filters::http::ext_authz::v3::ExtAuthz http_authz_filter(
    const m::AuthzArguments::Settings& wanted, const std::string& cluster);
// Only for a GrpcService.
envoy::extensions::filters::network::ext_authz::v3::ExtAuthz network_authz_filter(
    const m::AuthzArguments::Settings& wanted, const std::string& cluster);

}  // namespace troupe::gateway::xds
