#include "gateway/http/catalog/health.hpp"

#include "gateway/http/catalog/catalog.hpp"
#include "gateway/http/catalog/peer_reads.hpp"
#include "gateway/http/page.hpp"
#include "gateway/http/streams/list_changes.hpp"
#include "messages/text/hex.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

result<m::NodeChecksQuery> health_node::parse(api_request& http) {
  return with_peer(read_query(http, &m::NodeChecksQuery::mutable_node, "Missing node name"), http);
}

api_response health_node::render(m::HealthChecks& answer, const api_request& http) {
  return list_response(answer.meta(), answer.checks(), http);
}

result<m::ServiceChecksQuery> health_checks::parse(api_request& http) {
  auto query = read_query(http, &m::ServiceChecksQuery::mutable_service, "Missing service name");
  if (query)
    query->set_peer(std::string(http.value("peer")));
  return query;
}

api_response health_checks::render(m::HealthChecks& answer, const api_request& http) {
  return list_response(answer.meta(), answer.checks(), http);
}

result<m::ChecksInStateQuery> health_state::parse(api_request& http) {
  return with_peer(read_query(http, &m::ChecksInStateQuery::mutable_state, "Missing check state"),
                   http);
}

api_response health_state::render(m::HealthChecks& answer, const api_request& http) {
  return list_response(answer.meta(), answer.checks(), http);
}

template <m::ServiceSelection::By by>
result<m::ServiceHealthQuery> health_service_by<by>::parse(api_request& http) {
  auto query = read_selected<m::ServiceHealthQuery>(http, by);
  if (!query)
    return query;
  const auto only_passing = parse_switch(http, "passing");
  if (!only_passing)
    return only_passing.error();
  query->set_only_passing(*only_passing);
  // Rules for local service names do not govern imports.
  query->set_needs_service_read(by != m::ServiceSelection::NAME &&
                                query->selection().peer().empty());
  query->set_or_elsewhere(*only_passing && by == m::ServiceSelection::NAME &&
                          query->context().datacenter().empty() &&
                          query->selection().peer().empty());
  return query;
}

template <m::ServiceSelection::By by>
api_response health_service_by<by>::render(m::ServiceHealth& answer, const api_request& http) {
  translate_imports(answer, http);
  if (!answer.meta().only_changes())
    return list_response(answer.meta(), answer.instances(), http);
  auto response = changes_response(answer.meta());
  for (const auto& row : answer.instances())
    add_change(response, {row.changed_at(), row.is_gone(), "[" + m::to_json(row) + "]"});
  return response;
}

template struct health_service_by<m::ServiceSelection::NAME>;
template struct health_service_by<m::ServiceSelection::CONNECT>;
template struct health_service_by<m::ServiceSelection::INGRESS>;

result<m::AllHealthQuery> health_services::parse(api_request& http) {
  if (spans_sources(http) || !http.value("peer").empty() || http.has("near"))
    return failure{errc::bad_request,
                   "/v1/health/services does not take ?peer, ?near or several datacenters"};
  auto query = read_query<m::AllHealthQuery>(http);
  if (!query)
    return query;
  const auto only_passing = parse_switch(http, "passing");
  if (!only_passing)
    return only_passing.error();
  query->set_only_passing(*only_passing);
  for (const auto& each : http.query) {
    if (each.name == "tag")
      query->add_tags(each.value);
  }
  const auto page = parse_page(http);
  if (!page)
    return page.error();
  query->set_limit(page->limit());
  auto after = m::from_hex(page->after());
  if (!after)
    return failure{errc::bad_request, "Invalid after: must be a value of X-Troupe-After"};
  query->set_after(*std::move(after));
  return query;
}

api_response health_services::render(m::ServiceHealth& answer, const api_request& http) {
  auto response = health_service::render(answer, http);
  tell_next(m::to_hex(answer.next_after()), response);
  return response;
}

}  // namespace troupe::gateway
