// /v1/coordinate/...: section 3.6 of the API.
#pragma once

#include "actors/catalog/requests.hpp"
#include "actors/gossip_member/requests.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/catalog/coordinate.pb.h"

namespace troupe::gateway {

struct coordinate_datacenters : endpoint<m::DatacenterMapsQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct coordinate_nodes : endpoint<m::CoordinatesQuery> {
  static constexpr auto shared = sharing::always;
  static api_response render(reply& answer, const api_request& http);
};

struct coordinate_node : endpoint<m::NodeCoordinatesQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct coordinate_update : endpoint<m::UpdateCoordinate> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
