#include "actors/ca/authority_configuration.hpp"

#include <utility>

#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/own_request.hpp"

namespace troupe::actors::router {

using messages::errc;

namespace {

// The leader changes the CA too, as after a start. A plan that lost to such a write is made again.
constexpr int ca_plans_max = 4;

void plan_and_write_authority(router_state& router, const state_reader_actor& reader,
                              const m::CaConfigure& request,
                              caf::typed_response_promise<m::CaConfigured> answer, int attempt) {
  const auto refuse = [answer](const caf::error& why) mutable { answer.deliver(why); };
  const auto on_written = [&router, reader, request, answer,
                           attempt](const m::CommandResult& outcome) mutable {
    if (!outcome.error().empty())
      answer.deliver(to_caf({errc::failed, outcome.error()}));
    else if (!outcome.done() && attempt < ca_plans_max)
      plan_and_write_authority(router, reader, request, answer, attempt + 1);
    else if (!outcome.done())
      answer.deliver(to_caf({errc::conflict, "the CA configuration keeps changing; try again"}));
    else
      answer.deliver(m::CaConfigured());
  };
  router.request(reader, caf::infinite, request)
      .then(
          [&router, refuse, on_written, answer](m::CaConfigured& planned) mutable {
            if (planned.refused_with() != 0) {
              answer.deliver(to_caf({static_cast<errc>(planned.refused_with()), planned.why()}));
            } else if (!planned.has_update()) {
              answer.deliver(m::CaConfigured());
            } else {
              auto proposal = as_this_node<m::Propose>();
              proposal.mutable_command()->mutable_ca_update()->Swap(planned.mutable_update());
              router
                  .request(caf::actor_cast<router_actor>(&router), caf::infinite,
                           std::move(proposal))
                  .then(on_written, refuse);
            }
          },
          refuse);
}

}  // namespace

void configure_authority(router_state& router, const state_reader_actor& reader,
                         m::CaConfigure request,
                         caf::typed_response_promise<m::CaConfigured> answer) {
  plan_and_write_authority(router, reader, request, std::move(answer), 1);
}

}  // namespace troupe::actors::router
