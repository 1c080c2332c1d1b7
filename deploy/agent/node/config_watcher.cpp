#include "deploy/agent/node/config_watcher.hpp"

#include <chrono>
#include <utility>

#include <caf/atom.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/config/agent_files.hpp"

namespace troupe::agent {

namespace {

constexpr std::chrono::milliseconds config_poll_interval{500};

class config_watcher : public actors::actor_state<actors::background_actor> {
 public:
  static constexpr const char* name = "config_watcher";
  using actor_state::actor_state;

  actors::background_actor::behavior_type start(
      actors::node_actor keeper, std::shared_ptr<const actors::latest<watched_files>> last_read) {
    keeper_ = std::move(keeper);
    last_read_ = std::move(last_read);
    self_->set_down_handler([this](caf::down_msg&) { self_->quit(); });
    self_->monitor(keeper_);
    self_->every(config_poll_interval, [this] { poll(); });
    return actors::no_messages();
  }

 private:
  // Waits until two polls agree: a file may be half written, or a certificate ahead of its key.
  void poll() {
    const auto last_read = last_read_->load();
    const auto before = std::exchange(polled_, restamped(*last_read));
    if (is_reloading_ || have_same_stamps(polled_, *last_read) ||
        !have_same_stamps(polled_, before))
      return;
    for (const auto& [path, file] : *last_read) {
      if (file.stamp != polled_.at(path).stamp)
        actors::log::info("agent: auto_reload_config: {} has changed", path);
    }
    is_reloading_ = true;
    // The keeper logs the outcome.
    self_->request(keeper_, caf::infinite, actors::as_this_node<messages::ReloadRequest>())
        .then([this](const messages::Reloaded&) { is_reloading_ = false; },
              [this](const caf::error&) { is_reloading_ = false; });
  }

  actors::node_actor keeper_;
  std::shared_ptr<const actors::latest<watched_files>> last_read_;
  watched_files polled_;
  bool is_reloading_ = false;
};

}  // namespace

void spawn_config_watcher(const actors::node_context& node, actors::node_actor keeper,
                          std::shared_ptr<const actors::latest<watched_files>> last_read) {
  actors::spawn_state<config_watcher, caf::detached>(node, std::move(keeper), std::move(last_read));
}

}  // namespace troupe::agent
