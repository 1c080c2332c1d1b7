// Sends this observer's reports to the leader.
#include "actors/authorization/own_request.hpp"
#include "actors/gossip_member/gossip_member_actor.hpp"
#include "actors/runtime/errors.hpp"

namespace troupe::actors {

// Without waiting for the previous one, which may be stuck at an unresponsive server.
void gossip_member::send_report() {
  if (!output_.report || !router_)
    return;
  auto report = as_this_node<m::ObserverReport>();
  report.mutable_context()->set_patience_ms(gossip::exclusion::report_interval /
                                            std::chrono::milliseconds{1});
  report.set_observer(pool_->name());
  report.set_sequence(output_.report->sequence);
  for (const auto node : output_.report->unresponsive)
    report.add_unresponsive(node);
  request(router_, caf::infinite, std::move(report))
      .then([](const m::Done&) {},
            [this](const caf::error& why) {
              const auto* advice =
                  from_caf(why).code != m::errc::forbidden
                      ? ""
                      : ". Give this agent a token with node:write on its own node, or a hung host "
                        "stays in discovery until gossip fails it";
              log_once_in_a_while("failed to report unresponsive nodes: " + text_of(why) + advice);
            });
}

}  // namespace troupe::actors
