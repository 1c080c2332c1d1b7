// /v1/internal/ui/: the mesh's graph and traffic, one service's neighbors, and a datacenter's
// servers.
#pragma once

#include "actors/mesh/topology/requests.hpp"
#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

struct mesh_topology : endpoint<m::TopologyQuery> {
  static constexpr auto shared = sharing::always;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct service_topology : endpoint<m::ServiceTopologyQuery> {
  static constexpr auto shared = sharing::always;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct traffic_report : endpoint<m::TrafficReport> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct mesh_traffic : endpoint<m::TrafficQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct intention_impact : endpoint<m::IntentionImpactQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// Any server responds, so ?stale changes nothing.
struct datacenter_status : endpoint<m::DatacenterStatusQuery> {
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
