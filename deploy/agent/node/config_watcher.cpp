#include "deploy/agent/node/config_watcher.hpp"

#include <chrono>
#include <utility>

#include <caf/atom.hpp>
#include <caf/event_based_actor.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/runtime/exceptions.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/config/agent_files.hpp"

namespace troupe::agent {

namespace {

using poll_atom = caf::atom_constant<caf::atom("poll")>;
constexpr std::chrono::milliseconds config_poll_interval{500};

class config_watcher : public caf::event_based_actor {
 public:
  config_watcher(caf::actor_config& config, actors::node_actor keeper,
                 std::shared_ptr<const actors::latest<watched_files>> last_read)
      : caf::event_based_actor(config),
        keeper_(std::move(keeper)),
        last_read_(std::move(last_read)) {
    actors::exceptions_are_fatal(*this);
  }

  caf::behavior make_behavior() override {
    set_down_handler([this](caf::down_msg&) { quit(); });
    monitor(keeper_);
    send(this, poll_atom::value);
    return {
        // From its own timer.
        [this](poll_atom) {
          poll();
          delayed_send(this, config_poll_interval, poll_atom::value);
        },
    };
  }

  // The keeper's thread ends with the last reference to it.
  void on_exit() override { keeper_ = nullptr; }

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
    request(keeper_, caf::infinite, actors::as_this_node<messages::ReloadRequest>())
        .then([this](const messages::Reloaded&) { is_reloading_ = false; },
              [this](const caf::error&) { is_reloading_ = false; });
  }

  actors::node_actor keeper_;
  std::shared_ptr<const actors::latest<watched_files>> last_read_;
  watched_files polled_;
  bool is_reloading_ = false;
};

}  // namespace

void spawn_config_watcher(caf::actor_system& system, actors::node_actor keeper,
                          std::shared_ptr<const actors::latest<watched_files>> last_read) {
  system.spawn<config_watcher, caf::detached>(std::move(keeper), std::move(last_read));
}

}  // namespace troupe::agent
