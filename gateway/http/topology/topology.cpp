#include "gateway/http/topology/topology.hpp"

#include <string>

#include "messages/config_entry/config_entry.pb.h"
#include "messages/config_entry/entry_text.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway {

namespace {

api_response object_response(const google::protobuf::Message& answer, const api_request& http) {
  api_response response;
  response.content_type = json_type;
  m::json_writer(response.body, http.pretty).message(answer);
  return response;
}

template <class Query>
void set_viewpoint(Query& query, const api_request& http) {
  const auto asked = http.value("dc");
  query.mutable_viewpoint()->set_datacenter(std::string(asked.empty() ? http.datacenter : asked));
  query.mutable_options()->clear_filter();
}

}  // namespace

m::result<m::TopologyQuery> mesh_topology::parse(api_request& http) {
  auto query = read_query<message>(http);
  if (query)
    set_viewpoint(*query, http);
  return query;
}

api_response mesh_topology::render(m::Topology& answer, const api_request& http) {
  auto response = object_response(answer, http);
  add_query_meta(response, answer.meta());
  return response;
}

m::result<m::ServiceTopologyQuery> service_topology::parse(api_request& http) {
  auto query = read_query(http, &message::mutable_service, "Missing service name");
  if (!query)
    return query;
  if (!http.has("kind"))
    return m::failure{m::errc::bad_request, "Missing service kind"};
  const auto kind = http.value("kind");
  if (!kind.empty() && kind != "ingress-gateway")
    return m::failure{m::errc::bad_request, "Unsupported service kind " + m::go_quote(kind)};
  query->set_is_ingress(!kind.empty());
  set_viewpoint(*query, http);
  return query;
}

api_response service_topology::render(m::ServiceTopology& answer, const api_request& http) {
  auto response = object_response(answer, http);
  add_query_meta(response, answer.meta(), {.effective_consistency = false});
  return response;
}

m::result<m::TrafficReport> traffic_report::parse(api_request& http) {
  auto request = write_request<message>(http);
  if (!request)
    return request;
  message report;
  if (auto read = decode_body(http, report, {.ignore_unknown = true}); !read)
    return read.error();
  *report.mutable_context() = request->context();
  return report;
}

api_response traffic_report::render(reply& /*answer*/, const api_request& /*http*/) {
  return json_text_response("true");
}

// The leader responds at once, so no read option applies to this or the next.
m::result<m::TrafficQuery> mesh_traffic::parse(api_request& http) {
  return write_request<message>(http);
}

api_response mesh_traffic::render(reply& answer, const api_request& http) {
  auto response = object_response(answer, http);
  add_query_meta(response, answer.meta());
  return response;
}

m::result<m::IntentionImpactQuery> intention_impact::parse(api_request& http) {
  auto query = write_request<message>(http);
  if (!query)
    return query;
  auto entry = m::config_entries::read_json(http.body);
  if (!entry)
    return m::failure{m::errc::bad_request, "Request decode failed: " + entry.error().detail};
  if (entry->service_intentions().name().empty())
    return m::failure{m::errc::bad_request,
                      "The body must be a service-intentions entry with a name"};
  query->mutable_entry()->Swap(entry->mutable_service_intentions());
  query->set_merge(http.has("merge"));
  set_viewpoint(*query, http);
  return query;
}

api_response intention_impact::render(reply& answer, const api_request& http) {
  return object_response(answer, http);
}

api_response datacenter_status::render(m::DatacenterStatus& answer, const api_request& http) {
  return object_response(answer, http);
}

}  // namespace troupe::gateway
