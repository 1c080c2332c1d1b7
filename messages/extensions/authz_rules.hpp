// What the Arguments of builtin/ext-authz may say. Pure.
#pragma once

#include <string>

#include "messages/extensions/arguments.pb.h"
#include "messages/mesh/proxy_config.pb.h"

namespace troupe::messages::extensions {

// Why they are refused; empty: Envoy accepts the filter that they describe.
std::string validate_authz(const AuthzArguments& arguments);

const AuthzArguments::Target& authz_target(const AuthzArguments& arguments);
// The upstream for a target service of this datacenter; null: there is none.
const ProxyUpstream* authz_upstream(const ProxyConfig& config, const std::string& service);

struct loopback_target {
  std::string address;
  int port = 0;  // 0: the URI is invalid
};
loopback_target parse_target_uri(const std::string& uri);

}  // namespace troupe::messages::extensions
