// A router that answers from rows it is given and keeps what is proposed.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/catalog/requests.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/rpc/interface.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/command.pb.h"
#include "tests/support/played_actor.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::tests {

namespace m = messages;

struct open_config_query {
  m::ServiceConfigQuery query;
  caf::typed_response_promise<m::ServiceConfigEntries> promise;
};

struct router_script {
  m::NodeServices services;
  m::HealthChecks checks;
  std::string known_checks;  // of the last NodeChecksQuery
  m::CaRoots roots;
  bool fails = false;
  std::string refused_service;  // for what it is
  int refusals = 0;
  std::vector<m::Command> proposed;
  m::Propose last_proposal;
  std::vector<open_config_query> config_queries;  // for the test to answer
  // A promise is delivered by its own actor: the router runs this on a tick_atom.
  std::function<void()> on_tick;
};

inline std::vector<m::RegisterRequest> registrations_in(const m::Command& command) {
  if (command.has_register_())
    return {command.register_()};
  const auto& all = command.registrations().requests();
  return {all.begin(), all.end()};
}

inline actors::router_actor spawn_test_router(caf::actor_system& system, router_script& script) {
  const auto answer = [&script](auto router_script::*rows) {
    using reply = std::decay_t<decltype(script.*rows)>;
    return script.fails
               ? caf::result<reply>(actors::to_caf({m::errc::no_leader, "No cluster leader"}))
               : caf::result<reply>(script.*rows);
  };
  return system.spawn([&script, answer](actors::router_actor::pointer self) {
    return played<actors::router_actor>(
        [answer](const m::NodeServicesQuery&) { return answer(&router_script::services); },
        [&script, answer](const m::NodeChecksQuery& query) -> caf::result<m::HealthChecks> {
          script.known_checks = query.known_checks();
          if (query.options().min_index() > 0 && !script.fails)
            return caf::delegated<m::HealthChecks>();  // it waits, and nothing comes
          script.checks.mutable_meta()->set_index(1);
          return answer(&router_script::checks);
        },
        [answer](const m::ChecksInStateQuery&) { return answer(&router_script::checks); },
        [answer](const m::CaRootsQuery&) { return answer(&router_script::roots); },
        [&script, self](const m::ServiceConfigQuery& query) {
          script.config_queries.push_back(
              {query, self->make_response_promise<m::ServiceConfigEntries>()});
          return script.config_queries.back().promise;
        },
        [&script](caf::tick_atom) { script.on_tick(); },
        [&script](const m::Propose& proposal) -> caf::result<m::CommandResult> {
          if (script.fails)
            return actors::to_caf({m::errc::no_leader, "No cluster leader"});
          for (const auto& one : registrations_in(proposal.command())) {
            if (one.service().id().empty() || one.service().id() != script.refused_service)
              continue;
            ++script.refusals;
            return actors::to_caf({m::errc::bad_request, "no such service"});
          }
          script.proposed.push_back(proposal.command());
          script.last_proposal = proposal;
          m::CommandResult done;
          done.set_index(script.proposed.size());
          return done;
        });
  });
}

}  // namespace troupe::tests
