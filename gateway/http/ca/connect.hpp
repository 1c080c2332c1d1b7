// /v1/connect/ca/... and /v1/agent/connect/ca/...: section 3.12 of the API.
#pragma once

#include "actors/mesh/ca/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "gateway/http/write_endpoint.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/command.pb.h"

namespace troupe::gateway {

// [?pem=true]: the certificates alone.
struct connect_ca_roots : endpoint<m::CaRootsQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct agent_ca_roots : endpoint<m::CaRootsQuery> {
  static constexpr auto cached = cache_use::always;
  static api_response render(reply& answer, const api_request& http);
};

struct connect_ca_configuration : endpoint<m::CaConfigurationQuery> {
  static api_response render(reply& answer, const api_request& http);
};

struct connect_ca_configure : endpoint<m::CaConfigure> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct connect_ca_csr : endpoint<m::CaConfigure> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// A service's certificate with its key. Blocks while it is the one that ?index= names.
struct agent_ca_leaf : endpoint<m::LeafQuery, m::LeafCertificate, target::leaves> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// Addresses that an operator gives to a service.
struct assign_virtual_ips : command_endpoint<&m::Command::mutable_virtual_ips,
                                             m::json_read_options{.ignore_unknown = true}> {
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
