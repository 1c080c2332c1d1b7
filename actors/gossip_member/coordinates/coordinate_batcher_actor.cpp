#include "actors/gossip_member/coordinates/coordinate_batcher_actor.hpp"

#include <algorithm>
#include <utility>

#include <caf/actor_clock.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/gossip_member/coordinates/coordinate_batch.hpp"
#include "actors/gossip_member/requests.hpp"
#include "actors/rpc/hold_timeout.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/spawn_metered.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/command.pb.h"
#include "messages/limits.hpp"

namespace troupe::actors::coordinates {

namespace {

constexpr auto propose_margin = std::chrono::seconds{3};

class coordinate_batcher_state {
 public:
  using pointer = coordinate_batcher_actor::stateful_pointer<coordinate_batcher_state>;
  static constexpr const char* name = "coordinate_batcher";

  explicit coordinate_batcher_state(pointer self) : self_(self) {}

  coordinate_batcher_actor::behavior_type start(coordinate_batcher_needs needs) {
    needs_ = std::move(needs);
    batch_ = coordinate_batch(needs_.interval);
    return {
        // From the router.
        [this](m::UpdateCoordinate& update) { return on_update(update); },
        // From its own timer.
        [this](const m::CoordinateTick&) { on_tick(); },
    };
  }

 private:
  m::Done on_update(m::UpdateCoordinate& update) {
    if (!batch_.add(std::move(*update.mutable_entry())))
      log::warn("coordinates: too many pending updates; discarding some until the next batch");
    schedule_tick();
    return {};
  }

  void on_tick() {
    ticking_ = false;
    for (auto& updates : batch_.take(self_->clock().now())) {
      auto proposal = as_this_node<m::Propose>();
      *proposal.mutable_command()->mutable_coordinates() = std::move(updates);
      self_->request(needs_.raft_peer, timeout_after_hold(propose_margin), std::move(proposal))
          .then([](const m::CommandResult&) {},
                [](const caf::error& why) {
                  // Nodes send their next coordinates to the new leader.
                  if (from_caf(why).code != m::errc::not_leader)
                    log::warn("coordinates: failed to write a batch of updates: {}", text_of(why));
                });
    }
  }

  void schedule_tick() {
    const auto due = batch_.due();
    if (ticking_ || !due)
      return;
    ticking_ = true;
    const auto current = self_->clock().now();
    self_->delayed_send(self_, std::max(*due - current, std::chrono::nanoseconds{0}),
                        m::CoordinateTick{});
  }

  pointer self_;
  coordinate_batcher_needs needs_;
  coordinate_batch batch_{std::chrono::nanoseconds{0}};
  bool ticking_ = false;
};

}  // namespace

coordinate_batcher_actor spawn_coordinate_batcher(caf::actor_system& system,
                                                  coordinate_batcher_needs needs) {
  return spawn_metered(system,
                       [needs = std::move(needs)](coordinate_batcher_state::pointer self) mutable {
                         return self->state.start(std::move(needs));
                       });
}

}  // namespace troupe::actors::coordinates
