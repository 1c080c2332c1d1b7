// The services of an ingress or terminating gateway.
#pragma once

#include "actors/config_entry/requests.hpp"
#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

// /v1/catalog/gateway-services/
struct gateway_services : endpoint<m::GatewayServicesQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// /v1/internal/ui/gateway-services-nodes/
struct gateway_service_summaries : endpoint<m::GatewayServicesQuery> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
