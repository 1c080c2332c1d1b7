#include "gateway/xds/ads/report_writer.hpp"

#include <utility>

#include <caf/actor_clock.hpp>

#include "actors/authorization/acl_outage.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"

namespace troupe::gateway::xds {

void write_reports(ads_base& self, const actors::router_actor& router, rejection_reports& reports) {
  auto& clock = self.system().clock();
  for (auto& [instance, write] : reports.take_writes(clock.now())) {
    const auto finish = [&clock, &reports, of = instance](const messages::result<void>& outcome) {
      if (!outcome)
        actors::log::debug("xds: cannot update the status of {:?}: {:?}", of.second,
                           outcome.error().detail);
      reports.on_written(of, outcome, clock.now());
    };
    self.request(router, caf::infinite, std::move(write))
        .then(
            [finish](const messages::CommandResult& done) {
              finish(done.error().empty()
                         ? messages::result<void>()
                         : messages::failure{messages::errc::failed, done.error()});
            },
            [finish](const caf::error& why) {
              finish(actors::unless_outage(actors::from_caf(why)));
            });
  }
}

}  // namespace troupe::gateway::xds
