// Fetches a caller's problem list from the servers of one datacenter or of all.
#pragma once

#include <chrono>
#include <utility>

#include "actors/problems/monitor_actor.hpp"
#include "actors/runtime/actor_base.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/protobuf_messages.hpp"

namespace troupe::actors::problems {

inline constexpr std::chrono::milliseconds request_timeout{4000};

// Calls `then` once, with an m::result<Response>.
template <class Response, class Request, class Then>
void ask(actor_of<problem_monitor_actor>& self, const caf::actor& whom, Request request,
         Then then) {
  if constexpr (requires { request.context(); })  // less, so that the router's reason arrives
    request.mutable_context()->set_patience_ms((request_timeout - 500ms).count());
  self.request(whom, request_timeout, std::move(request))
      .then([then](Response& response) { then(m::result<Response>(std::move(response))); },
            [then](const caf::error& why) {
              then(m::result<Response>(why == caf::sec::request_timeout
                                           ? m::failure{m::errc::timed_out, "no response in time"}
                                           : from_caf(why)));
            });
}

// What the agent knows without the servers.
struct own_view {
  problem_set problems;
  unix_time cut_off_since;
  bool is_reported = false;       // the leader has accepted the last report
  bool is_in_grace = false;       // a start or an election may explain a failure
  bool knows_live_server = true;  // in gossip
};

// Fails only if the token is refused. `settings` lives as long as `self` handles responses.
caf::result<m::ProblemList> fetch_list(actor_of<problem_monitor_actor>& self,
                                       const monitor_settings& settings, m::ProblemsQuery query,
                                       own_view own);

}  // namespace troupe::actors::problems
