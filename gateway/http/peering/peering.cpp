#include "gateway/http/peering/peering.hpp"

#include <string>
#include <utility>

#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway {

namespace {

constexpr meta_style peering_meta{.effective_consistency = false};
constexpr std::string_view name_is_missing = "Must specify a name to fetch.";

template <class Request>
m::result<Request> peering_body(const api_request& http, std::string_view doing) {
  auto request = write_request<Request>(http);
  if (!request)
    return request;
  if (auto read = m::from_json(http.body, *request); !read)
    return m::failure{m::errc::bad_request, "Body decoding failed: " + read.error().detail};
  if (request->peer_name().empty())
    return m::failure{m::errc::bad_request,
                      "PeerName is required in the payload when " + std::string(doing)};
  return request;
}

}  // namespace

m::result<m::PeeringTokenRequest> peering_token::parse(api_request& http) {
  return peering_body<message>(http, "generating a new peering token.");
}

m::result<m::PeeringEstablishRequest> peering_establish::parse(api_request& http) {
  auto request = peering_body<message>(http, "establishing a peering.");
  if (request && request->peering_token().empty())
    return m::failure{m::errc::bad_request,
                      "PeeringToken is required in the payload when establishing a peering."};
  return request;
}

m::result<m::PeeringsQuery> peering_read::parse(api_request& http) {
  return read_query<message>(http, &message::mutable_name, name_is_missing);
}
api_response peering_read::render(reply& answer, const api_request& http) {
  if (answer.peerings().empty())
    return text_response(404, "Peering not found for " + m::go_quote(http.path_tail()));
  auto response = json_response(answer.peerings(0), http.pretty);
  add_query_meta(response, answer.meta(), peering_meta);
  return response;
}

m::result<m::PeeringDeleteRequest> peering_delete::parse(api_request& http) {
  auto request = write_request<message>(http);
  auto name = request ? required_tail(http, name_is_missing) : request.error();
  if (!name)
    return name.error();
  request->set_peer_name(*std::move(name));
  return request;
}
api_response peering_delete::render(reply& /*answer*/, const api_request& /*http*/) {
  return empty_response();
}

api_response peering_list::render(reply& answer, const api_request& http) {
  return list_response(answer.meta(), answer.peerings(), http, peering_meta);
}

m::result<m::PeerExportsQuery> peer_exports::parse(api_request& http) {
  auto query = read_query<message>(http);
  if (!query)
    return query;
  if (http.value("peer").empty())
    return m::failure{m::errc::failed, "must provide PeerName"};
  query->set_peer(std::string(http.value("peer")));
  query->mutable_options()->clear_peer();  // the exports are local rows
  return query;
}
api_response peer_exports::render(reply& answer, const api_request& http) {
  const auto asked = http.value("dc");
  for (auto& each : *answer.mutable_services())
    each.set_datacenter(std::string(asked.empty() ? http.datacenter : asked));
  return list_response(answer.meta(), answer.services(), http, peering_meta);
}

}  // namespace troupe::gateway
