#include "gateway/http/catalog/overview.hpp"

#include "gateway/http/catalog/peer_reads.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway {

using m::result;

namespace {

constexpr meta_style as_for_pages{.effective_consistency = false};

template <class Row>
void write_overview_row(m::json_writer& out, const Row& row, const api_request& http) {
  if (const auto peer = http.value("peer"); peer.empty())
    out.message(row);
  else
    out.begin_object().fields(row).key("PeerName").text(m::folded(peer)).end_object();
}

template <class Rows>
api_response overview_response(const m::QueryMeta& meta, const Rows& rows, const api_request& http,
                               meta_style style = {}) {
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_array();
  for (const auto& row : rows)
    write_overview_row(out, row, http);
  out.end_array();
  add_query_meta(response, meta, style);
  return response;
}

}  // namespace

std::optional<api_response> what_mesh_page_lacks(const api_request& http) {
  if (http.path_tail().empty())
    return text_response(400, "Missing gateway name");
  return std::nullopt;
}

result<m::ServicesOverviewQuery> services_overview::parse(api_request& http) {
  auto query = with_peer(read_query<m::ServicesOverviewQuery>(http), http);
  if (query) {
    query->set_with_failing_count(http.has("failing"));
    query->set_only_changed(http.has("changed"));
  }
  return query;
}
api_response services_overview::render(m::ServicesOverview& answer, const api_request& http) {
  auto response = overview_response(answer.meta(), answer.services(), http, as_for_pages);
  if (answer.changed_since() != 0)
    response.header("X-Troupe-Changed-Since", answer.changed_since());
  return response;
}

result<m::NodesOverviewQuery> nodes_overview::parse(api_request& http) {
  return with_peer(read_query<m::NodesOverviewQuery>(http), http);
}
api_response nodes_overview::render(m::NodesOverview& answer, const api_request& http) {
  return overview_response(answer.meta(), answer.nodes(), http, as_for_pages);
}

result<m::NodeSummariesQuery> node_summaries::parse(api_request& http) {
  return with_peer(read_query<m::NodeSummariesQuery>(http), http);
}
api_response node_summaries::render(m::NodeSummaries& answer, const api_request& http) {
  return overview_response(answer.meta(), answer.nodes(), http);
}

result<m::NodesOverviewQuery> node_overview::parse(api_request& http) {
  return with_peer(read_query(http, &m::NodesOverviewQuery::mutable_node, "Missing node name"),
                   http);
}
api_response node_overview::render(m::NodesOverview& answer, const api_request& http) {
  api_response response;
  if (answer.nodes().empty()) {
    response.status = 404;
    return response;
  }
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  write_overview_row(out, answer.nodes(0), http);
  add_query_meta(response, answer.meta());
  return response;
}

}  // namespace troupe::gateway
