// For which requests another agent's identity counts. A certificate's service:write is meant for
// the node's own catalog rows, and must not yield a leaf certificate or a config entry. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "actors/request_rules.hpp"

namespace troupe::actors::router {

enum class agent_scope : std::uint8_t {
  token,      // like any API caller
  tokenless,  // also what is tolerated while tokenless agents are allowed
  own_node,   // also what its certificate grants
};

template <class Request>
agent_scope scope_of(const Request& request, const m::OtherNode& agent) {
  if constexpr (std::is_same_v<Request, m::NodeServicesQuery> ||
                std::is_same_v<Request, m::NodeChecksQuery>)
    return request.node() == agent.name() ? agent_scope::own_node : agent_scope::tokenless;
  else if constexpr (std::is_same_v<Request, m::UpdateCoordinate> ||
                     std::is_same_v<Request, m::EnrollRequest>)
    return agent_scope::own_node;
  else if constexpr (std::is_same_v<Request, m::CaSign>)
    return agent_scope::token;
  else
    return agent_scope::tokenless;
}

inline agent_scope scope_of(const m::Propose& request, const m::OtherNode& agent) {
  const auto& command = request.command();
  // A replicator that may push keys may also record where they come from.
  const auto& source = command.replication_source();
  if (command.has_kv() || (agent.server() && !source.replace() && source.has_source() &&
                           source.source().datacenter() == agent.datacenter()))
    return agent_scope::tokenless;
  const auto is_own = [&](const auto& change) { return change.node() == agent.name(); };
  const auto& batch = command.registrations().requests();
  const bool writes_own_node =
      (command.has_register_() && is_own(command.register_())) ||
      (command.has_deregister() && is_own(command.deregister())) ||
      (command.has_registrations() && std::all_of(batch.begin(), batch.end(), is_own));
  return writes_own_node ? agent_scope::own_node : agent_scope::token;
}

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
  if (context.has_other_node() && !own_work(context, datacenter))
    narrow_to(scope_of(request, context.other_node()), *request.mutable_context());
}

}  // namespace troupe::actors::router
