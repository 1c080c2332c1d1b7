#include "actors/gossip_member/coordinates/coordinate_sender_actor.hpp"

#include <chrono>
#include <random>
#include <utility>

#include "actors/authorization/own_request.hpp"
#include "actors/gossip_member/coordinates/coordinate_interval.hpp"
#include "actors/gossip_member/requests.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/limits.hpp"

namespace troupe::actors::coordinates {

namespace {

constexpr std::chrono::seconds pool_timeout{5};
constexpr auto update_margin = std::chrono::seconds{3};

class coordinate_sender_state : public actor_state<background_actor> {
 public:
  static constexpr const char* name = "coordinate_sender";

  using actor_state::actor_state;

  background_actor::behavior_type start() {
    random_.seed(node_.random_seed());
    schedule_next();
    return no_messages();
  }

 private:
  void on_tick() {
    schedule_next();
    self_->request(node_.pool, pool_timeout, m::OwnCoordinateQuery{})
        .then([this](const m::CoordinateEntry& own) { send_update(own); },
              [](const caf::error& why) {
                log::debug("coordinates: failed to get this node's coordinate: {}", text_of(why));
              });
  }

  void send_update(const m::CoordinateEntry& own) {
    if (!own.has_coord())
      return;
    auto update = as_this_node<m::UpdateCoordinate>();
    *update.mutable_entry() = own;
    update.mutable_entry()->set_node(node_.name);
    self_->request(node_.waiting_router, node_.timeout_after_hold(update_margin), std::move(update))
        .then([](const m::Done&) {},
              [](const caf::error& why) {
                log::warn("coordinates: failed to update this node's coordinate in the catalog: {}",
                          text_of(why));
              });
  }

  void schedule_next() {
    self_->after(send_interval(node_.pool_members(), random_), [this] { on_tick(); });
  }

  std::mt19937_64 random_;
};

}  // namespace

background_actor start_sender(const node_context& node) {
  return node.own(spawn_state<coordinate_sender_state>(node));
}

}  // namespace troupe::actors::coordinates
