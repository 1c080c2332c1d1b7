// /v1/connect/ca/... and /v1/agent/connect/ca/...: section 3.12 of the API.
#pragma once

#include "actors/mesh/ca/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/ca/connect.pb.h"

namespace troupe::gateway {

// [?pem=true]: the certificates alone.
struct connect_ca_roots {
  using message = m::CaRootsQuery;
  using reply = m::CaRoots;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct agent_ca_roots {
  using message = m::CaRootsQuery;
  using reply = m::CaRoots;
  static constexpr auto ask = target::router;
  static constexpr auto cached = cache_use::always;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct connect_ca_configuration {
  using message = m::CaConfigurationQuery;
  using reply = m::CaConfigurations;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct connect_ca_configure {
  using message = m::CaConfigure;
  using reply = m::CaConfigured;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// A service's certificate with its key. Blocks while it is the one that ?index= names.
struct agent_ca_leaf {
  using message = m::LeafQuery;
  using reply = m::LeafCertificate;
  static constexpr auto ask = target::leaves;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// Addresses that an operator gives to a service.
struct assign_virtual_ips {
  using message = m::Propose;
  using reply = m::CommandResult;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
