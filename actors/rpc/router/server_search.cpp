#include "actors/rpc/router/server_search.hpp"

#include <algorithm>

#include "actors/rpc/router/router_actor.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/limits/freshness.hpp"

namespace troupe::actors::router {

void server_search::hold(std::shared_ptr<forwarded_request> request) {
  if (found_none())
    return request->resume();
  held_.push_back(std::move(request));
  if (std::exchange(phase_, phase::first_round) == phase::idle)
    start_round();
}

void server_search::move_later(const std::shared_ptr<forwarded_request>& request) {
  to_move_.push_back(request);
}

void server_search::stop() {
  ++round_;
  phase_ = phase::idle;
  held_.clear();
}

void server_search::start_round() {
  const auto round = ++round_;
  std::erase_if(to_move_, [](const auto& request) { return request.expired(); });
  const auto servers = router_.servers().all_of(datacenter_);
  probes_left_ = servers.size();
  m::DatacentersQuery probe;  // needs no token, no state and no rate
  probe.mutable_context()->set_needs_current(true);
  for (const auto& server : servers) {
    router_.request(caf::actor_cast<caf::actor>(server.router), caf::infinite, probe)
        .then([this, id = server.id](const m::Datacenters&) { on_found(id); },
              [this, round](const caf::error&) {
                if (round == round_ && --probes_left_ == 0)
                  release_held(phase::found_none);
              });
  }
  const auto& members = router_.needs().others.pool_members;
  const auto interval = std::max<nanoseconds>(
      m::limits::server_probe_interval,
      m::limits::server_probe_interval_per_member * static_cast<int>(members ? members() : 0));
  router_.after(interval, [this, round, alive = router_.keep_alive()] {
    if (round != round_)
      return;
    release_held(phase::found_none);
    start_round();
  });
}

void server_search::on_found(const std::string& server) {
  if (phase_ == phase::idle)
    return;
  ++round_;
  router_.servers().prefer(datacenter_, server, router_.now());
  release_held(phase::idle);
  for (const auto& waiting : std::exchange(to_move_, {})) {
    if (const auto request = waiting.lock())
      request->move();
  }
}

void server_search::release_held(phase next) {
  phase_ = next;
  for (const auto& request : std::exchange(held_, {}))
    request->resume();
}

}  // namespace troupe::actors::router
