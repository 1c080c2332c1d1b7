// The router's part in upgrades: it filters the status by ACLs, and checks it before finalizing.
#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster/interface.hpp"
#include "actors/cluster/requests.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/error_reason.hpp"

namespace troupe::actors {

namespace {

// `then` gets the status and the promise.
template <class Promise, class Then>
void with_upgrade_status(router::router_state& router, Promise response, Then then) {
  if (!router.handler<answerer::autopilot>()) {
    response.deliver(to_caf({m::errc::no_leader, "No cluster leader"}));
    return;
  }
  router
      .request(router.handler<answerer::autopilot>(), caf::infinite,
               as_this_node<m::UpgradeStatusQuery>())
      .then([then = std::move(then),
             response](m::UpgradeStatus& status) mutable { then(status, response); },
            [response](caf::error& why) mutable { response.deliver(std::move(why)); });
}

// operator:read shows the servers' names anyway, in the Raft configuration.
void hide_unreadable_clients(const caller& who, m::UpgradeStatus& status) {
  auto& agents = *status.mutable_agents();
  const auto hidden = std::remove_if(agents.begin(), agents.end(), [&](const auto& agent) {
    return agent.type() != "server" && !who.may.allow(resource::node, agent.node(), access::read);
  });
  status.set_filtered(hidden != agents.end());
  agents.erase(hidden, agents.end());
}

m::result<void> check_finalizable(const m::UpgradeStatus& status) {
  if (status.configuration_index() == 0)
    return m::failure{m::errc::no_leader, "No cluster leader"};
  if (status.blockers().empty())
    return {};
  return m::failure{
      m::errc::conflict,
      fmt::format("cannot finalize the upgrade: {}. Upgrade or remove these servers first",
                  fmt::join(status.blockers(), "; ")),
      m::error_reason::servers_not_upgraded};
}

// A change of the Raft configuration, as just after a start, outdates the check.
void check_and_finalize(router::router_state& router, m::FinalizeUpgrade request,
                        caf::typed_response_promise<m::RaftServersChanged> promise, int retries) {
  static constexpr std::chrono::milliseconds retry_interval{100};
  with_upgrade_status(
      router, std::move(promise),
      [&router, request = std::move(request), retries](const m::UpgradeStatus& status,
                                                       auto& response) mutable {
        if (const auto ready = check_finalizable(status); !ready) {
          response.deliver(to_caf(ready.error()));
          return;
        }
        request.set_configuration_index(status.configuration_index());
        const auto retry = [&router, keep = caf::strong_actor_ptr(router.ctrl()), request, response,
                            retries] {
          if (!router.has_exited())
            check_and_finalize(router, request, response, retries - 1);
        };
        router.request(caf::actor_cast<caf::actor>(&router), caf::infinite, request)
            .then([response](const m::RaftServersChanged& done) mutable { response.deliver(done); },
                  [&router, response, retry, retries](caf::error& why) mutable {
                    if (retries > 0 && from_caf(why).code == m::errc::unavailable)
                      router.after(retry_interval, retry);
                    else
                      response.deliver(std::move(why));
                  });
      });
}

}  // namespace

bool rule<m::UpgradeStatusQuery>::route(m::UpgradeStatusQuery& request,
                                        router::router_state& router) {
  const auto& acls = router.own_node().access;
  if (!acls)
    return false;
  with_upgrade_status(
      router, router.make_response_promise<m::UpgradeStatus>(),
      [who = acls->find(request.context())](m::UpgradeStatus& status, auto& response) {
        if (!who) {
          response.deliver(to_caf(who.error()));
          return;
        }
        hide_unreadable_clients(**who, status);
        response.deliver(std::move(status));
      });
  return true;
}

bool rule<m::FinalizeUpgrade>::route(m::FinalizeUpgrade& request, router::router_state& router) {
  if (is_for_the_leader(request))
    return false;
  constexpr int retries_max = 20;
  request.mutable_context()->clear_to_leader();
  request.mutable_context()->clear_ticket();
  check_and_finalize(router, request, router.make_response_promise<m::RaftServersChanged>(),
                     retries_max);
  return true;
}

}  // namespace troupe::actors
