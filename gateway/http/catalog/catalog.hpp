// /v1/catalog/...: section 3.3 of the API.
#pragma once

#include "actors/catalog/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/wan_federator/requests.hpp"
#include "gateway/http/catalog/lookup_options.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::gateway {

// The instances of a service that a path and its parameters select.
m::result<m::ServiceSelection> parse_service_selection(const api_request& http,
                                                       m::ServiceSelection::By by);

// ?merge-central-config
template <class Message>
void parse_merge_option(const api_request& http, Message& query) {
  if (http.has("merge-central-config"))
    query.mutable_options()->set_merge_central_config(true);
}

// A read of them.
template <class Message>
m::result<Message> read_selected(const api_request& http, m::ServiceSelection::By by) {
  auto query = with_sources(read_query<Message>(http), http);
  if (!query)
    return query;
  auto selection = parse_service_selection(http, by);
  if (!selection)
    return selection.error();
  *query->mutable_selection() = std::move(*selection);
  parse_merge_option(http, *query);
  return query;
}

struct catalog_register : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct catalog_deregister : endpoint<m::Propose> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct catalog_datacenters : endpoint<m::DatacentersQuery> {
  static constexpr auto cached = cache_use::when_asked;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct catalog_nodes : endpoint<m::NodesQuery> {
  static constexpr auto shared = sharing::always;
  static constexpr bool is_row_array = true;
  static constexpr bool has_stream = true;
  static constexpr row_names rows = node_row;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct catalog_services : endpoint<m::ServicesQuery> {
  static constexpr auto shared = sharing::always;
  static constexpr bool has_stream = true;
  static constexpr row_names rows = service_row;
  static constexpr auto cached = cache_use::when_asked;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

template <m::ServiceSelection::By by>
struct catalog_service_by : endpoint<m::ServiceNodesQuery> {
  static constexpr auto shared = sharing::always;
  static constexpr bool is_row_array = true;
  static constexpr bool has_stream = true;
  static constexpr row_names rows = instance_row;
  static constexpr auto cached = cache_use::when_asked;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};
using catalog_service = catalog_service_by<m::ServiceSelection::NAME>;
using catalog_connect = catalog_service_by<m::ServiceSelection::CONNECT>;

// {"Node":{},"Services":{id:{}}}
struct catalog_node : endpoint<m::NodeServicesQuery> {
  static constexpr auto shared = sharing::when_worth_it;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// {"Node":{},"Services":[{}]}
struct catalog_node_services : endpoint<m::NodeServicesQuery> {
  static constexpr auto shared = sharing::when_worth_it;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
