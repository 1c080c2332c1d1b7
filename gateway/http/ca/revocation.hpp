// /v1/operator/join-token/revoke.
#pragma once

#include "actors/rpc/writes.hpp"
#include "gateway/http/endpoint.hpp"

namespace troupe::gateway {

struct revoke_join_token {
  using message = m::Propose;
  using reply = m::CommandResult;
  static constexpr auto ask = target::router;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

}  // namespace troupe::gateway
