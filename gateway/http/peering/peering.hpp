// /v1/peering, /v1/peerings and /v1/internal/ui/exported-services.
#pragma once

#include "actors/peering/requests.hpp"
#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

struct peering_token {
  using message = m::PeeringTokenRequest;
  using reply = m::PeeringTokenIssued;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct peering_establish {
  using message = m::PeeringEstablishRequest;
  using reply = m::PeeringChanged;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct peering_read {
  using message = m::PeeringsQuery;
  using reply = m::PeeringList;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct peering_delete {
  using message = m::PeeringDeleteRequest;
  using reply = m::PeeringChanged;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct peering_list {
  using message = m::PeeringsQuery;
  using reply = m::PeeringList;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct peer_exports {
  using message = m::PeerExportsQuery;
  using reply = m::PeerExports;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
