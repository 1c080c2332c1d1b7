// /v1/internal/ui/: the mesh's graph and traffic, one service's neighbors, and a datacenter's
// servers.
#pragma once

#include "actors/mesh/topology/requests.hpp"
#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

struct mesh_topology {
  using message = m::TopologyQuery;
  using reply = m::Topology;
  static constexpr auto ask = target::router;
  static constexpr auto shared = sharing::always;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct service_topology {
  using message = m::ServiceTopologyQuery;
  using reply = m::ServiceTopology;
  static constexpr auto ask = target::router;
  static constexpr auto shared = sharing::always;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct traffic_report {
  using message = m::TrafficReport;
  using reply = m::TrafficRecorded;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct mesh_traffic {
  using message = m::TrafficQuery;
  using reply = m::Traffic;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct intention_impact {
  using message = m::IntentionImpactQuery;
  using reply = m::IntentionImpact;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct datacenter_status {
  using message = m::DatacenterStatusQuery;
  using reply = m::DatacenterStatus;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
