// What a feature declares for each request that a router takes, in its requests.hpp:
//
//   template <>
//   struct rule<m::KvGet> : answered<m::KvEntries, answerer::kv_shard>,
//                           needs<resource::key, access::read, &m::KvGet::key> {};
//
// Without a permit(), its own or inherited, a request does not compile. README.md lists the
// optional members.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <type_traits>

#include "actors/authorization/authorize.hpp"

namespace troupe::actors {

namespace m = troupe::messages;

namespace router {
class router_state;
struct settling;
}  // namespace router

enum class answerer : std::uint8_t {
  // Of whichever server is asked; first the readers.
  kv_shard,
  catalog,
  state_reader,
  raft_peer,
  pools,
  archives,
  problem_monitor,
  cluster_monitor,
  lookup,  // also on a client agent
  // Of the leader.
  log,
  session_keeper,
  autopilot,
  coordinates,
  node_excluder,
  check_coordinator,
  peering,
  acl_replicator,
  entry_replicator,
  // The router itself, of whichever node.
  router,
};

// Whether a request that may have been carried out may be sent again.
enum class repeat : std::uint8_t { allowed, only_if_not_sent };

template <class Answer, answerer who, repeat when = repeat::allowed>
struct answered {
  using answer = Answer;
  static constexpr answerer by = who;
  static constexpr repeat again = when;
  template <class Request>
  static bool is_for_the_leader(const Request&) {
    return who >= answerer::log && who < answerer::router;
  }
};

// Without `name` the whole resource is meant; else it is what of the request names the thing.
template <resource of, access wanted, auto name = nullptr>
struct needs {
  template <class Request>
  static m::result<void> permit(const Request& request, const asking& who) {
    if constexpr (std::is_same_v<decltype(name), std::nullptr_t>)
      return authorize(who.by, of, {}, wanted);
    else
      return authorize(who.by, of, std::invoke(name, request), wanted);
  }
};

// Whoever asks is shown what they may see: its leave_visible().
struct shows_what_may_be_seen {
  template <class Request>
  static m::result<void> permit(const Request&, const asking&) {
    return {};
  }
};

// Whatever is shown, even a token that there is not.
struct for_everybody : shows_what_may_be_seen {
  static constexpr bool is_for_everybody = true;
};

template <class Request>
struct rule;
template <class Request>
using answer_to = typename rule<Request>::answer;

// A response or an error that ends the request at the router. Unset: it goes on.
template <class Response>
using early_response = std::optional<m::result<Response>>;

// Which of limits.request_limits it counts against.
enum class rate_class : std::uint8_t { read, write, exempt };

// Which credentials of another agent count. A certificate's service:write is meant for the node's
// own catalog rows, and must not yield a leaf certificate or a config entry.
enum class agent_scope : std::uint8_t {
  token,      // like any API caller
  tokenless,  // also what is tolerated while tokenless agents are allowed
  own_node,   // also what its certificate grants
};

// Whether it is answered without a look at the token.
template <class Request>
bool is_for_everybody(const Request& request) {
  if constexpr (requires { rule<Request>::is_public(request); })
    return rule<Request>::is_public(request);
  else
    return requires {
      rule<Request>::is_for_everybody;
    };
}

template <class Request>
concept says_who_asks = requires(const Request& request) {
  { request.context() } -> std::same_as<const m::RequestContext&>;
};

template <says_who_asks... Requests>
struct request_list {};

template <class... Some, class... More>
constexpr request_list<Some..., More...> operator+(request_list<Some...> /*some*/,
                                                   request_list<More...> /*more*/) {
  return {};
}

}  // namespace troupe::actors
