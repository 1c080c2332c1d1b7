// The way of every request. Part of router_state: who includes it makes the ways to some answerers.
// Together they take half a minute to compile.
#pragma once

#include <tuple>
#include <utility>

#include <caf/result.hpp>

#include "actors/rpc/router/agent_requests.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/runtime/errors.hpp"

namespace troupe::actors::router {

template <class Request>
caf::result<answer_to<Request>> router_state::handle(Request& request) {
  direct(request);
  if (is_for_another(request))
    return forward(request);
  const bool is_certain = was_looked_at_again();
  if (needs_.access)
    narrow_agent_identity(request, needs_.datacenter);
  if (needs_.resolution.tokens && !is_certain) {
    if (const auto secret = unresolved_token(request); !secret.empty()) {
      resolve_first(secret, caf::make_message(std::move(request)));
      return caf::delegated<answer_to<Request>>();
    }
  }
  auto outcome = settle(request, settling_);
  // A malformed request is refused as such, but how nodes enroll is not for every caller to learn.
  if (!outcome || std::is_same_v<Request, m::JoinTokenRequest>) {
    auto denial = refuse_forbidden(request);
    if (denial && !is_certain) {
      look_again(make_response_promise(), caf::make_message(std::move(request)));
      return caf::delegated<answer_to<Request>>();
    }
    if (denial)
      outcome = std::move(denial);
  }
  if (!outcome)
    return hand_on(request);
  if (!*outcome)
    return to_caf(outcome->error());
  return std::move(**outcome);
}

template <class Request>
std::string router_state::unresolved_token(const Request& request) const {
  constexpr bool is_about_the_token = std::is_same_v<Request, m::AclRightsQuery> ||
                                      std::is_same_v<Request, m::AclTokenGet> ||
                                      std::is_same_v<Request, m::EnrollRequest>;
  if ((is_for_everybody(request) && !is_about_the_token) ||
      own_work(request.context(), needs_.datacenter))
    return {};
  return unresolved_token(presented_token(request.context()));
}

template <class Request>
settled<Request> router_state::refuse_forbidden(const Request& request) const {
  if (!needs_.access || is_for_everybody(request))
    return std::nullopt;
  const auto who = needs_.access->find(request.context());
  if (!who)
    return who.error();
  return router::refuse_forbidden(request, {**who, *needs_.access});
}

template <class Request>
bool router_state::is_for_another(const Request& request) const {
  const bool another_leads = needs_.leads && !needs_.leads->leads();
  return is_client() || is_elsewhere(request.context()) ||
         (another_leads && rule<Request>::is_for_the_leader(request) &&
          !request.context().to_leader());
}

template <answerer who>
const auto& router_state::handle_of() const {
  if constexpr (who == answerer::kv_shard)
    return needs_.kv_shard;
  else if constexpr (who == answerer::catalog)
    return needs_.catalog;
  else if constexpr (who == answerer::raft_peer)
    return needs_.raft_peer;
  else if constexpr (who == answerer::pools)
    return needs_.pools;
  else if constexpr (who == answerer::archives)
    return needs_.archives;
  else if constexpr (who == answerer::session_keeper)
    return needs_.session_keeper;
  else if constexpr (who == answerer::autopilot)
    return needs_.autopilot;
  else
    return needs_.coordinates;
}

// Whoever gets it answers in our stead.
template <class Request>
caf::result<answer_to<Request>> router_state::hand_on(Request& request) {
  constexpr auto who = rule<Request>::by;
  if constexpr (who == answerer::router) {
    return to_caf({messages::errc::unavailable, "nobody answers this"});
  } else {
    const auto& whoever = handle_of<who>();
    if (!whoever)  // of a server that is in no pool
      return to_caf({messages::errc::no_leader, "No cluster leader"});
    return delegate(whoever, std::move(request));
  }
}

template <class Request>
caf::result<answer_to<Request>> router_state::forward(Request& request) {
  // Every client agent follows the servers' ACL settings; that is no API caller's request.
  bool is_limited = is_client() && needs_.calls;
  if constexpr (std::is_same_v<Request, m::AclRightsQuery>)
    is_limited =
        is_limited && !(request.options().cache().use() && request.context().token().empty());
  if (is_limited && !needs_.calls->take(now())) {
    metrics_.exceeded.add();
    return to_caf({messages::errc::too_many_requests, "RPC rate limit exceeded"});
  }
  if (auto readable = refuse_unreadable(request); !readable)
    return to_caf(readable.error());
  forward(travelling_request(std::move(request)));
  return caf::delegated<answer_to<Request>>();
}

template <answerer who>
router_state::ways<who> router_state::ways_to() {
  return ways_for(requests_for<who>{});
}

}  // namespace troupe::actors::router
