// Where a server sends a request for its own datacenter. Pure.
#pragma once

#include <cstdint>

namespace troupe::actors::router {

struct request_facts {
  bool is_for_leader = false;
  bool reads_state = false;
  bool is_query = false;  // it has read options
  bool is_stale = false;
  bool is_own_work = false;   // of this server's actors, whose stale reads follow its state
  bool is_last_hop = false;   // context.to_leader
  bool has_choice = false;    // context.needs_current: the sender can try another server
  bool has_position = false;  // context.seen
  bool is_repeatable = false;
  bool has_caught_up = false;  // the state has passed a read index since the request arrived
};

struct server_facts {
  bool leads = true;
  bool knows_leader = true;
  bool has_relay = false;
  bool is_outdated = false;
  bool is_behind = false;  // applying takes it longer than forwarding
  bool is_complete = true;
  bool lacks_seen_write = false;  // one that the sender or this node has seen
};

enum class route : std::uint8_t {
  local,
  catch_up,  // local, after a read index
  forward,
  // Refusals, after which the sender tries another server.
  not_leader,
  outdated,
  incomplete,
  behind,
};

constexpr route choose_read_route(const request_facts& request, const server_facts& server) {
  const bool is_too_old = !server.is_complete || server.lacks_seen_write;
  const bool knows_better =
      !server.leads && server.is_outdated && (server.knows_leader || server.has_relay);
  if (request.is_stale && !knows_better) {
    if (!is_too_old)
      return route::local;
    if (request.has_position && !server.knows_leader)
      return server.is_complete ? route::behind : route::incomplete;
  }
  const bool leaves =
      request.is_own_work ? knows_better && !request.is_stale : knows_better || server.is_behind;
  if (leaves && request.is_query && !request.is_last_hop)
    return route::forward;
  // The read gate would hold it too, but only after the old state has authorized it.
  return is_too_old && (server.is_complete || !request.is_own_work) ? route::catch_up
                                                                    : route::local;
}

constexpr route choose_route(const request_facts& request, const server_facts& server) {
  if (!request.has_caught_up && request.has_choice && server.is_outdated &&
      !(server.leads && request.is_for_leader))
    return route::outdated;
  // Raft would hold it until this server hears of a leader, which it may never do.
  if (request.is_for_leader && request.is_last_hop && !server.leads)
    return route::not_leader;
  const auto chosen = request.reads_state && !request.has_caught_up
                          ? choose_read_route(request, server)
                          : route::local;
  if (!request.is_for_leader || request.is_last_hop || chosen > route::forward)
    return chosen;
  // A leader forwards it to itself, so that it is retried if the leadership ends meanwhile.
  const bool needs_retries = request.is_repeatable && !request.has_choice && !request.is_own_work;
  return !server.leads || needs_retries ? route::forward : chosen;
}

}  // namespace troupe::actors::router
