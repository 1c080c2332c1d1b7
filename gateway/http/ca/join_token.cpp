#include "gateway/http/ca/join_token.hpp"

namespace troupe::gateway {

m::result<m::JoinTokenRequest> make_join_token::parse(api_request& http) {
  auto request = write_request<m::JoinTokenRequest>(http);
  if (!request || http.body.empty())
    return request;
  if (auto read = decode_body(http, *request, {}); !read)
    return read.error();
  return request;
}

api_response make_join_token::render(m::JoinToken& answer, const api_request& http) {
  if (answer.refused_with() != 0)
    return render_failure({static_cast<m::errc>(answer.refused_with()), answer.why()});
  return json_response(answer, http.pretty);
}

}  // namespace troupe::gateway
