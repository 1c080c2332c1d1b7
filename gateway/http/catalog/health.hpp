// /v1/health/...: section 3.4 of the API.
#pragma once

#include "actors/catalog/requests.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::gateway {

struct health_node : endpoint<m::NodeChecksQuery> {
  static constexpr auto shared = sharing::when_worth_it;
  static constexpr bool is_row_array = true;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct health_checks : endpoint<m::ServiceChecksQuery> {
  static constexpr auto shared = sharing::always;
  static constexpr bool is_row_array = true;
  static constexpr bool has_stream = true;
  static constexpr row_names rows = check_row;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct health_state : endpoint<m::ChecksInStateQuery> {
  static constexpr auto shared = sharing::always;
  static constexpr bool is_row_array = true;
  static constexpr bool has_stream = true;
  static constexpr row_names rows = check_row;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

template <m::ServiceSelection::By by>
struct health_service_by : endpoint<m::ServiceHealthQuery> {
  static constexpr auto shared = sharing::always;
  static constexpr bool is_row_array = true;
  static constexpr bool has_stream = true;
  static constexpr row_names rows = health_row;
  static constexpr auto cached = cache_use::when_asked;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
using health_service = health_service_by<m::ServiceSelection::NAME>;
using health_connect = health_service_by<m::ServiceSelection::CONNECT>;
using health_ingress = health_service_by<m::ServiceSelection::INGRESS>;

struct health_services : endpoint<m::AllHealthQuery> {
  static constexpr auto shared = sharing::always;
  static constexpr bool is_row_array = true;
  static constexpr bool has_stream = true;
  static constexpr row_names rows = any_health_row;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
