#include "deploy/agent/node/reload.hpp"

#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "actors/agent/condition_kinds.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/config/agent_changes.hpp"
#include "deploy/agent/config/agent_files.hpp"
#include "deploy/agent/config/agent_tls_contexts.hpp"
#include "deploy/agent/logging/log_lines.hpp"
#include "deploy/agent/node/config_watcher.hpp"
#include "deploy/agent/node/dns_front.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/service_manager.hpp"
#include "messages/limits/telemetry.hpp"

namespace troupe::agent {

namespace {

namespace m = messages;
using actors::to_caf;

class node_keeper : public actors::actor_state<actors::node_actor> {
 public:
  static constexpr const char* name = "node";

  using actor_state::actor_state;

  actors::node_actor::behavior_type start(node_keeper_settings settings) {
    settings_ = std::move(settings);
    last_read_->store(std::make_shared<watched_files>(settings_.config.inputs));
    if (settings_.config.auto_reload_config)
      spawn_config_watcher(node_, caf::actor_cast<actors::node_actor>(self_), last_read_);
    return {
        // From the gateway.
        [this](const m::LeaveRequest& request) { return on_leave(request); },
        // From the gateway, and from the node on a hangup signal.
        [this](const m::ReloadRequest& request) { return on_reload(request); },
        // From the leaf_keeper.
        [this](const m::OwnCredentials& given) {
          settings_.keep(given, latest_ ? *latest_ : settings_.config);
        },
    };
  }

 private:
  caf::result<m::Done> on_leave(const m::LeaveRequest& request) {
    if (auto allowed = authorize(node_.access, request.context(), actors::resource::agent,
                                 settings_.config.node_name, actors::access::write);
        !allowed)
      return to_caf(allowed.error());
    if (const auto left = settings_.on_leave(); !left)
      return to_caf(left.error());
    return m::Done();
  }

  caf::result<m::Reloaded> on_reload(const m::ReloadRequest& request) {
    if (auto allowed = authorize(node_.access, request.context(), actors::resource::agent,
                                 settings_.config.node_name, actors::access::write);
        !allowed)
      return to_caf(allowed.error());
    actors::log::info("agent: Reloading configuration...");
    tell_reloading();
    auto wanted = read_again();
    if (!wanted)
      return refused(wanted.error().detail);
    if (const auto usable = try_out(*wanted); !usable)
      return refused(usable.error().detail);
    auto promise = self_->make_response_promise<m::Reloaded>();
    auto all = actors::as_this_node(definitions_of(*wanted));
    self_->request(settings_.registry, m::limits::reload_timeout, std::move(all))
        .then(
            [this, promise,
             next = std::make_shared<agent_config>(*std::move(wanted))](const m::Done&) mutable {
              // Loaded again: the enrolled certificate may have been renewed meanwhile.
              if (const auto loaded = settings_.load_tls(*next); !loaded) {
                promise.deliver(
                    refused("only services and checks were applied: " + loaded.error().detail));
                return;
              }
              promise.deliver(adopt(*next));
            },
            [this, promise](const caf::error& why) mutable {
              promise.deliver(refused(actors::text_of(why)));
            });
    return promise;
  }

  // Before the registry changes anything.
  m::result<void> try_out(const agent_config& wanted) const {
    const auto tls =
        load_tls_contexts(settings_.config, wanted.resolved_tls, settings_.config.data_dir);
    if (!tls)
      return tls.error();
    if (tls->missing)
      return *tls->missing;
    return dns_front::check(after_reload(settings_.config, wanted));
  }

  // After a failure the files that were not reached stay watched, too.
  m::result<agent_config> read_again() {
    auto earlier = restamped(*last_read_->load());
    watched_files inputs;
    auto wanted = load_agent_config(settings_.config.arguments, inputs);
    // Only an error that the agent already runs with may drop a part of a file.
    if (wanted && !wanted->tolerated_error.empty() &&
        wanted->tolerated_error != (latest_ ? *latest_ : settings_.config).tolerated_error)
      wanted = m::failure{m::errc::bad_request, wanted->tolerated_error};
    if (!wanted)
      inputs.merge(earlier);
    last_read_->store(std::make_shared<watched_files>(std::move(inputs)));
    return wanted;
  }

  caf::error refused(const std::string& why) const {
    actors::log::error("agent: failed to reload the configuration: {}", why);
    node_.conditions->raise({.kind = actors::condition_kinds::reload,
                             .title = "The agent on {node} failed to reload its configuration",
                             .cause = why},
                            actors::until_cleared);
    tell_reloaded();
    return to_caf({m::errc::failed, why});
  }

  m::Reloaded adopt(const agent_config& wanted) {
    node_.conditions->clear(actors::condition_kinds::reload);
    m::Reloaded outcome;
    const auto& earlier = (latest_ ? *latest_ : settings_.config).warnings;
    const std::set known(earlier.begin(), earlier.end());
    for (const auto& warning : wanted.warnings) {
      actors::log::warn("agent: {}", warning);
      if (!known.contains(warning))
        outcome.set_new_warnings(outcome.new_warnings() + 1);
    }
    // Compared with what this process was started with: said again until it is started anew.
    const auto late = restart_required(settings_.config, wanted);
    if (!late.empty())
      actors::log::warn("agent: reload: these settings require a restart to take effect: {}",
                        fmt::join(late, ", "));
    latest_ = std::make_unique<agent_config>(wanted);
    settings_.apply(wanted);
    set_log_level(wanted.log_level);
    actors::log::info("agent: Configuration reloaded: services={} checks={}",
                      wanted.services.size(), wanted.check_definitions.size());
    tell_reloaded();
    outcome.mutable_restart_required()->Assign(late.begin(), late.end());
    return outcome;
  }

  node_keeper_settings settings_;
  std::shared_ptr<actors::latest<watched_files>> last_read_ =
      std::make_shared<actors::latest<watched_files>>();
  std::unique_ptr<const agent_config> latest_;  // null: as the agent was started
};

}  // namespace

messages::ConfiguredDefinitions definitions_of(const agent_config& config) {
  messages::ConfiguredDefinitions all;
  for (const auto& service : config.services)
    *all.add_services() = service;
  for (const auto& check : config.check_definitions)
    *all.add_checks() = check;
  *all.mutable_node_meta() = catalog_node(config, {}).meta();
  all.set_discard_check_output(config.discard_check_output);
  return all;
}

actors::node_actor start_node_keeper(const actors::node_context& node,
                                     node_keeper_settings settings) {
  return node.own(actors::spawn_state<node_keeper, caf::detached>(node, std::move(settings)));
}

}  // namespace troupe::agent
