#include "actors/gossip_member/coordinates/coordinate_batcher_actor.hpp"

#include <algorithm>
#include <utility>

#include <caf/actor_clock.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/gossip_member/coordinates/coordinate_batch.hpp"
#include "actors/gossip_member/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/command.pb.h"
#include "messages/limits.hpp"

namespace troupe::actors::coordinates {

namespace {

constexpr auto propose_margin = std::chrono::seconds{3};

class coordinate_batcher_state : public actor_state<coordinate_batcher_actor> {
 public:
  static constexpr const char* name = "coordinate_batcher";

  using actor_state::actor_state;

  coordinate_batcher_actor::behavior_type start() {
    return {
        // From the router.
        [this](m::UpdateCoordinate& update) { return on_update(update); },
    };
  }

 private:
  m::Done on_update(m::UpdateCoordinate& update) {
    if (!batch_.add(std::move(*update.mutable_entry())))
      log::warn("coordinates: too many pending updates; discarding some until the next batch");
    tick_.fire_by(batch_.due().value_or(steady_time::max()));
    return {};
  }

  void on_tick() {
    for (auto& updates : batch_.take(self_->now())) {
      auto proposal = as_this_node<m::Propose>();
      *proposal.mutable_command()->mutable_coordinates() = std::move(updates);
      self_->request(node_.raft_peer, node_.timeout_after_hold(propose_margin), std::move(proposal))
          .then([](const m::CommandResult&) {},
                [](const caf::error& why) {
                  // Nodes send their next coordinates to the new leader.
                  if (from_caf(why).code != m::errc::not_leader)
                    log::warn("coordinates: failed to write a batch of updates: {}", text_of(why));
                });
    }
  }

  coordinate_batch batch_{m::limits::coordinate_batch_interval};
  timer tick_{*self_, [this] { on_tick(); }};
};

}  // namespace

coordinate_batcher_actor start_batcher(const node_context& node) {
  return node.serve<answerer::coordinates>(spawn_state<coordinate_batcher_state>(node));
}

}  // namespace troupe::actors::coordinates
