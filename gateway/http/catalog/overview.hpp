// /v1/internal/ui/...: what web pages ask, section 3.14 of the API.
#pragma once

#include <optional>

#include "actors/catalog/requests.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/catalog/overview.pb.h"

namespace troupe::gateway {

// Of the pages about a service mesh, which are not there: what the question lacks.
std::optional<api_response> what_mesh_page_lacks(const api_request& http);

// With ?failing also how many instances of each fail; with ?changed only those rows that are others
// than at ?index, as a header says then.
struct services_overview : endpoint<m::ServicesOverviewQuery> {
  static constexpr auto shared = sharing::always;
  static constexpr bool has_stream = true;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct nodes_overview : endpoint<m::NodesOverviewQuery> {
  static constexpr auto shared = sharing::always;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// ?summary: without all that is on them.
struct node_summaries : endpoint<m::NodeSummariesQuery> {
  static constexpr auto shared = sharing::always;
  static constexpr bool has_stream = true;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct node_overview : endpoint<m::NodesOverviewQuery> {
  static constexpr auto shared = sharing::always;
  static constexpr bool meta_on_failure = true;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

struct catalog_overview : endpoint<m::CatalogOverviewQuery> {
  static constexpr auto shared = sharing::always;
};

}  // namespace troupe::gateway
