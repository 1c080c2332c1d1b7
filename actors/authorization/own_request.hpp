// What a node asks of its own accord: as itself, and not as somebody without a token.
#pragma once

#include <string>
#include <utility>

#include "actors/authorization/agent_tokens.hpp"
#include "messages/common.pb.h"

namespace troupe::actors {

template <class Request>
Request as_this_node(Request request = {}) {
  request.mutable_context()->set_this_node(true);
  return request;
}

// On behalf of a registration: authorized by `token` alone (empty: anonymous). It is still marked
// as the agent's request, so that a datacenter that allows tokenless agents accepts it.
inline void sync_with(messages::RequestContext& context, const std::string& token) {
  context.set_this_node(true);
  context.set_agent_token(token);
  context.set_token_only(true);
}

// The token for an agent's own requests.
inline std::string own_token(const agent_tokens& tokens) {
  auto secret = tokens.get(agent_token::agent);
  return secret.empty() ? tokens.get(agent_token::default_) : secret;
}

}  // namespace troupe::actors
