// Applies a request's agent_scope. Pure.
#pragma once

#include <string_view>

#include "actors/rpc/request_rule.hpp"

namespace troupe::actors::router {

inline void narrow_to(agent_scope scope, m::RequestContext& context) {
  if (scope == agent_scope::token)
    context.set_token(context.agent_token());
  else if (scope == agent_scope::tokenless)
    context.mutable_other_node()->clear_certificate();
}

// Removes the credentials that do not count for this request. `datacenter` is this server's.
template <class Request>
void narrow_agent_identity(Request& request, std::string_view datacenter) {
  const auto& context = request.context();
  if (!context.has_other_node() || own_work(context, datacenter))
    return;
  if constexpr (requires { &rule<Request>::scope; })
    narrow_to(rule<Request>::scope(request, context.other_node()), *request.mutable_context());
  else
    narrow_to(agent_scope::tokenless, *request.mutable_context());
}

}  // namespace troupe::actors::router
