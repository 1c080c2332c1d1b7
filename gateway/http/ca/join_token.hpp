// /v1/operator/join-token: a token by which nodes join a datacenter whose links are sealed.
#pragma once

#include "actors/mesh/ca/requests.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/ca/enrollment.pb.h"

namespace troupe::gateway {

struct make_join_token : endpoint<m::JoinTokenRequest> {
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
