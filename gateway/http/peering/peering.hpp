// /v1/peering, /v1/peerings and /v1/internal/ui/exported-services.
#pragma once

#include "actors/peering/requests.hpp"
#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

struct peering_token : endpoint<m::PeeringTokenRequest> {
  static m::result<message> parse(api_request& http);
};

struct peering_establish : endpoint<m::PeeringEstablishRequest> {
  static m::result<message> parse(api_request& http);
};

struct peering_read : endpoint<m::PeeringsQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct peering_delete : endpoint<m::PeeringDeleteRequest> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct peering_list : endpoint<m::PeeringsQuery> {
  static api_response render(reply& answer, const api_request& http);
};

struct peer_exports : endpoint<m::PeerExportsQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
