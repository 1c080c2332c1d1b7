#include "actors/gossip_member/pools/all_keyrings.hpp"

#include <utility>

#include "actors/rpc/router/router_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/failure_text.hpp"

namespace troupe::actors::router {

all_keyrings::all_keyrings(router_state& router, caf::strong_actor_ptr keep,
                           m::OperateKeyrings operation, std::vector<std::string> others,
                           promise answer)
    : router_(router),
      keep_(std::move(keep)),
      operation_(std::move(operation)),
      others_(std::move(others)),
      promise_(std::move(answer)) {}

void all_keyrings::start(const pool_operator_actor& pools) {
  router_.request(pools, caf::infinite, operation_)
      .then(
          [self = shared_from_this()](m::Keyrings& reports) {
            self->reports_.Swap(&reports);
            self->operation_.set_by_another_datacenter(true);
            self->ask_next();
          },
          [self = shared_from_this()](const caf::error& why) { self->promise_.deliver(why); });
}

void all_keyrings::ask_next() {
  if (next_ >= others_.size()) {
    promise_.deliver(std::move(reports_));
    return;
  }
  const auto& datacenter = others_[next_++];
  operation_.mutable_context()->set_datacenter(datacenter);
  router_.request(caf::actor_cast<router_actor>(&router_), caf::infinite, operation_)
      .then(
          [self = shared_from_this()](m::Keyrings& reports) {
            for (auto& each : *reports.mutable_pools())
              self->reports_.add_pools()->Swap(&each);
            self->ask_next();
          },
          [self = shared_from_this(), datacenter](const caf::error& why) {
            auto& report = *self->reports_.add_pools();
            report.set_datacenter(datacenter);
            report.set_error(messages::text_of(from_caf(why)));
            self->ask_next();
          });
}

}  // namespace troupe::actors::router
