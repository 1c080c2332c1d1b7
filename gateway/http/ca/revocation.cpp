#include "gateway/http/ca/revocation.hpp"

#include "messages/ca/join_token.hpp"
#include "messages/ca/revocation.pb.h"

namespace troupe::gateway {

m::result<m::Propose> revoke_join_token::parse(api_request& http) {
  auto request = write_request<m::Propose>(http);
  if (!request)
    return request;
  m::JoinTokenRevokeBody body;
  if (auto read = decode_body(http, body); !read)
    return read.error();
  const auto token = m::certificates::read_join_token(body.token());
  if (!token)
    return m::failure{m::errc::bad_request, "Token is not a join token"};
  // Only the datacenter that issued a token accepts it.
  const auto& issuer = token->federation ? token->federation->primary : token->datacenter;
  request->mutable_context()->set_datacenter(issuer);
  auto& command = *request->mutable_command()->mutable_join_token_revoke();
  command.set_token_id(token->id);
  command.set_authority(token->authority);
  return request;
}

api_response revoke_join_token::render(m::CommandResult& answer, const api_request& /*http*/) {
  return answer.error().empty() ? json_text_response("true") : text_response(400, answer.error());
}

}  // namespace troupe::gateway
