#include "actors/health_prober/probes/network_probe.hpp"

#include <utility>

namespace troupe::actors {

network_probe::network_probe(look_function look, const messages::CheckDefinition& definition,
                             probe_environment& environment)
    : look_(look),
      definition_(std::make_shared<const messages::CheckDefinition>(definition)),
      environment_(&environment) {}

void network_probe::start(std::function<void(check_result)> done) {
  auto run =
      std::make_shared<probe_run>(*environment_, std::chrono::nanoseconds{definition_->timeout()});
  run_ = run;
  auto work = look_(run, definition_);
  probe_run::launch(run, std::move(work), std::move(done));
}

void network_probe::cancel() {
  if (const auto run = run_.lock())
    run->abandon();
  run_.reset();
}

}  // namespace troupe::actors
