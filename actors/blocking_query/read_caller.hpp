// The caller of one run of a query. It is resolved after the read transaction began, and once, so
// that authorization, filtering and sharing agree even while permissions change.
#pragma once

#include <cstdint>
#include <optional>
#include <type_traits>
#include <utility>

#include "actors/blocking_query/waiting_callers.hpp"
#include "actors/rpc/request_rule.hpp"

namespace troupe::actors::reads {

struct read_caller {
  caller_ptr who;  // null: refused, or nothing is filtered
  std::optional<m::failure> refused;
  caller_state state;
  bool has_changed = false;  // what the caller saw before was filtered by other permissions
};

// It may need no permission, but describes the caller's token.
template <class Request>
concept describes_token = requires {
  rule<Request>::describes_token;
};

// Whether two permitted callers may get different responses.
template <class Request>
bool varies_by_caller(const Request& request) {
  if constexpr (requires { &rule<Request>::varies_by_caller; })
    return rule<Request>::varies_by_caller(request);
  else
    return std::is_base_of_v<shows_what_may_be_seen, rule<Request>>;
}

// `seen`: the fingerprint with which the query or its stream began; 0: unknown.
template <class Request>
read_caller resolve_caller(const access_rules& rules, const Request& request, std::uint64_t seen) {
  read_caller by;
  const bool blocks = request.options().min_index() != 0;
  const bool is_public = is_for_everybody(request);
  const bool follows = blocks || request.options().has_follow();
  if (!rules || (is_public && !(follows && describes_token<Request>)))
    return by;
  auto found = rules->find(request.context());
  by.state = caller_state::of(found);
  by.has_changed = seen != 0 && seen != by.state.fingerprint && varies_by_caller(request);
  if (is_public)
    return by;
  if (!found) {
    by.refused = found.error();
    return by;
  }
  // The router has just authorized a query that does not block.
  if (blocks) {
    if (auto allowed = rule<Request>::permit(request, {**found, *rules}); !allowed) {
      by.refused = allowed.error();
      return by;
    }
  }
  by.who = *std::move(found);
  return by;
}

}  // namespace troupe::actors::reads
