#include "gateway/http/acl/acl_node_trust.hpp"

#include <utility>

#include "gateway/http/acl/acl_rows.hpp"
#include "messages/acl/acl_body.pb.h"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway {

namespace {

m::result<m::Propose> node_trust_write(const api_request& http, m::NodeTrustUpdate update) {
  auto propose = write_request<m::Propose>(http);
  if (propose)
    *propose->mutable_command()->mutable_node_trust() = std::move(update);
  return propose;
}

}  // namespace

api_response acl_tokenless_read::render(m::AclNodeTrust& answer, const api_request& http) {
  m::AclTokenlessAgentsBody body;
  body.set_allowed(answer.tokenless_agents());
  return row_response(answer.meta(), body, http);
}

m::result<m::Propose> acl_tokenless_update::parse(api_request& http) {
  m::AclTokenlessAgentsBody body;
  if (auto read = decode(http, body, "Request decoding failed"); !read)
    return read.error();
  if (!body.has_allowed())
    return m::failure{m::errc::bad_request, "Missing required field Allowed (true or false)"};
  m::NodeTrustUpdate update;
  update.set_allow_tokenless_agents(body.allowed());
  return node_trust_write(http, std::move(update));
}

api_response acl_tokenless_update::render(m::CommandResult& answer, const api_request& /*http*/) {
  return answer.error().empty() ? json_text_response("true") : text_response(500, answer.error());
}

api_response acl_revoked_node_list::render(m::AclNodeTrust& answer, const api_request& http) {
  return list_response(answer.meta(), answer.revoked(), http, acl_style);
}

m::result<m::Propose> acl_node_revoke::parse(api_request& http) {
  auto node = required_tail(http, "Missing node name");
  if (!node)
    return node.error();
  m::NodeTrustUpdate update;
  update.set_revoke(*std::move(node));
  return node_trust_write(http, std::move(update));
}

api_response acl_node_revoke::render(m::CommandResult& answer, const api_request& http) {
  if (!answer.error().empty())
    return text_response(500, answer.error());
  api_response response;
  response.content_type = json_type;
  m::json_writer out(response.body, http.pretty);
  out.begin_object().key("Node").text(http.path_tail());
  out.key("WasInCatalog").boolean(answer.done()).end_object();
  return response;
}

m::result<m::Propose> acl_node_reinstate::parse(api_request& http) {
  auto node = required_tail(http, "Missing node name");
  if (!node)
    return node.error();
  m::NodeTrustUpdate update;
  update.set_reinstate(*std::move(node));
  return node_trust_write(http, std::move(update));
}

api_response acl_node_reinstate::render(m::CommandResult& answer, const api_request& http) {
  if (!answer.error().empty())
    return text_response(500, answer.error());
  if (!answer.done())
    return text_response(404, "Node " + m::go_quote(http.path_tail()) + " is not revoked");
  return json_text_response("true");
}

}  // namespace troupe::gateway
