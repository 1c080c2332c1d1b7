#include "actors/mesh/mesh_proxy/host/hosted_sidecars_actor.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <caf/send.hpp>

#include "actors/acl/requests.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/mesh/mesh_proxy/host/config_store.hpp"
#include "actors/mesh/mesh_proxy/host/host_launch.hpp"
#include "actors/mesh/mesh_proxy/host/host_supervisor.hpp"
#include "actors/rpc/query_ticket.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/io_actor.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/condition_kinds.hpp"
#include "actors/telemetry/conditions.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/command.pb.h"
#include "messages/error_reason.hpp"
#include "messages/failure_text.hpp"
#include "messages/mesh/central_config.hpp"
#include "messages/mesh/intention_commands.pb.h"
#include "messages/mesh/unknown_parts.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

// For a first configuration. Then a sidecar takes the stored one, or is reported as not running.
constexpr std::chrono::seconds hosted_start_timeout{2};

host_frame::Attach agent_description(const hosted_sidecars_settings& settings) {
  host_frame::Attach agent;
  agent.set_program(program_identity());
  agent.set_orphan_timeout_ms(settings.orphan_timeout.count());
  agent.set_sends_pings(true);
  return agent;
}

class hosted_sidecars final : public io_actor<hosted_sidecars_actor> {
 public:
  hosted_sidecars(caf::actor_config& config, const node_context& node,
                  hosted_sidecars_settings settings)
      : io_actor(config, node),
        settings_(std::move(settings)),
        core_(agent_description(settings_)) {}

  const char* name() const override { return "hosted_sidecars"; }
  behavior_type make_behavior() override {
    const host_directory directory(settings_.data_dir);
    store_.emplace(directory, std::bind_front(&io_thread::post, &home()));
    hosts_.emplace(home().context(), directory, core_,
                   host_supervisor::events{
                       .on_report = std::bind_front(&hosted_sidecars::report, this),
                       .on_problem = std::bind_front(&hosted_sidecars::report_health, this),
                       .may_launch = [this] { return !settings_.status->is_agent_stopping; }});
    settings_.status->has_sidecars = !hosts_->empty();
    schedule_tick();
    return {
        // From the local registry.
        [this](const m::LocalProxies& changes) { on_changes(changes); },
    };
  }

  void on_exit() override {
    running_.clear();
    hosts_.reset();
    store_.reset();
    settings_ = {};
  }

 private:
  using time_point = std::chrono::steady_clock::time_point;

  struct hosted {
    m::NodeService record;
    std::string token;
    std::string version;
    std::uint64_t ticket = 0;  // of the open query; a response to any other one is outdated
    std::string registration;

    std::string last_error;
    std::optional<std::string> reported_problem;
    config_store::config_ptr stored;  // until it has another configuration
    time_point starts_by = steady_now() + hosted_start_timeout;
    std::optional<time_point> unknown_since;
    std::optional<time_point> drains_until;  // set once it is deregistered
  };

  void on_changes(const m::LocalProxies& changes) {
    for (const auto& id : changes.removed())
      stop(id);
    for (const auto& changed : changes.changed()) {
      const auto& kind = changed.service().kind();
      if ((kind == "connect-proxy" || kind == "mesh-gateway") && m::is_hosted(changed.service()) &&
          changed.refusal().empty() && !settings_.status->is_retiring)
        run(changed);
      else
        stop(changed.service().id());
    }
    // The registry's first report is complete.
    core_.end_startup();
    store_->remove_untaken();
    hosts_->carry_out();
    settings_.status->has_sidecars =
        std::ranges::any_of(running_, [](const auto& each) { return !each.second.drains_until; });
    schedule_tick();
  }

  void run(const m::LocalProxy& proxy) {
    const auto& record = proxy.service();
    const std::string token = presented_token(proxy.caller());
    const auto& id = record.id();
    const auto registration = registration_digest(proxy, token);
    const bool is_new = !running_.contains(id) || running_.at(id).drains_until;
    auto& entry = running_[id];
    if (is_new) {
      log::info("connect: hosting the sidecar {:?}", id);
      cancel(std::exchange(entry, {}));
      entry.stored = store_->take(id, registration);
      core_.add(id);
    } else if (entry.registration != registration) {
      entry.stored = nullptr;
    }
    entry.record = record;
    entry.reported_problem.reset();
    report_health(id);
    entry.token = token;

    if (std::exchange(entry.registration, registration) == registration)
      return;
    entry.version.clear();
    poll(id);
  }

  // Its configuration is followed while it drains, so that a deny still ends its connections.
  void stop(const std::string& id) {
    const auto found = running_.find(id);
    if (found == running_.end() || found->second.drains_until)
      return;
    found->second.drains_until = steady_now() + hosted_drain_timeout;
    core_.remove(id, hosted_drain_timeout, settings_.status->is_retiring);
    store_->remove(id);
    report_health(id);
    poll(id);
  }

  void schedule_tick() {
    if (!running_.empty() || !hosts_->empty())
      tick_.fire_at_tick(supervisor_tick);
  }

  void on_tick() {
    const auto now = steady_now();
    std::erase_if(running_, [&](const auto& each) {
      const bool has_ended = now > each.second.drains_until.value_or(now);
      if (has_ended)
        cancel(each.second);
      return has_ended;
    });
    for (auto& [id, entry] : running_) {
      if (settings_.status->is_retiring)
        stop(id);
      if (entry.stored && !entry.drains_until && now >= entry.starts_by && hosts_->adoption() &&
          core_.is_unconfigured(id)) {
        log::warn("connect: starting the sidecar {:?} from its stored configuration", id);
        core_.apply(id, std::exchange(entry.stored, nullptr));
        poll(id);
      } else if (entry.ticket == 0) {
        poll(id);
      }
      report_health(id);
    }
    store_->tick();
    hosts_->tick();
    if (settings_.status->is_retiring && core_.is_idle())
      settings_.status->has_drained = true;
    schedule_tick();
  }

  void report_health(const std::string& id) {
    const auto found = running_.find(id);
    if (found == running_.end())
      return;
    auto& entry = found->second;
    auto problem = entry.drains_until ? std::string() : core_.problem_of(id);
    if (!problem && steady_now() >= entry.starts_by)
      problem = "not running" + (entry.last_error.empty() ? " yet" : ": " + entry.last_error);
    if (!problem || std::exchange(entry.reported_problem, problem) == problem)
      return;
    m::RegistryNotice tick;
    (*tick.mutable_sidecar_problems())[id] = *problem;
    caf::anon_send(settings_.registry, std::move(tick));
  }

  void cancel(const hosted& entry) {
    if (entry.ticket == 0)
      return;
    m::CancelQuery request;
    request.set_ticket(entry.ticket);
    send(settings_.configs, std::move(request));
  }

  hosted* current(const std::string& id, std::uint64_t ticket) {
    const auto found = running_.find(id);
    return found != running_.end() && found->second.ticket == ticket ? &found->second : nullptr;
  }

  // Resolves the token first, as the gateway does for a request from outside.
  void poll(const std::string& id) {
    const auto found = running_.find(id);
    if (found == running_.end())
      return;
    auto& entry = found->second;
    cancel(entry);
    // A host that is adopted later would have missed the configuration.
    if (!hosts_->adoption())
      return on_failure(id, entry.ticket, hosts_->adoption().error());
    entry.ticket = new_query_ticket();
    const auto ask = [this, id, ticket = entry.ticket] { ask_for_config(id, ticket); };
    if (!node_.access || !node_.access->needs_resolution(entry.token))
      return ask();
    const auto on_rights = [ask](const m::AclRights&) { ask(); };
    const auto on_error = [ask](const caf::error&) { ask(); };
    m::AclRightsQuery query;
    query.mutable_context()->set_token(entry.token);
    if (node_.access->wants_to_be_told()) {
      query.mutable_options()->mutable_cache()->set_must_revalidate(true);
      request(settings_.cache, caf::infinite, std::move(query)).then(on_rights, on_error);
    } else {
      request(node_.router, caf::infinite, std::move(query)).then(on_rights, on_error);
    }
  }

  void ask_for_config(const std::string& id, std::uint64_t ticket) {
    const auto* entry = current(id, ticket);
    if (entry == nullptr)
      return;
    m::ProxyConfigQuery query;
    query.mutable_context()->set_token(entry->token);
    query.mutable_context()->set_ticket(ticket);
    if (entry->drains_until)
      *query.mutable_service() = entry->record;
    else
      query.set_proxy_id(id);
    query.set_running(entry->drains_until || core_.config_of(id));
    query.set_hash(entry->version);
    query.set_takes_patch(true);
    query.set_lacks_transparent(true);
    request(settings_.configs, caf::infinite, std::move(query))
        .then([this, id, ticket](m::ProxyConfigs& found) { on_config(id, ticket, found); },
              [this, id, ticket](const caf::error& why) { on_failure(id, ticket, from_caf(why)); });
  }

  void on_config(const std::string& id, std::uint64_t ticket, m::ProxyConfigs& found) {
    auto* entry = current(id, ticket);
    if (entry == nullptr)
      return;
    entry->last_error.clear();
    const auto& response = found.config();
    if (entry->version != response.version()) {
      if (!response.has_patch())
        return replace_config(*entry, std::move(*found.mutable_config()));
      entry->version = core_.patch(id, response) ? response.version() : "";
      store_->touch(id);
      hosts_->carry_out();
    }
    entry->ticket = 0;
    poll(id);
  }

  void replace_config(hosted& entry, m::ProxyConfig received) {
    const auto config = std::make_shared<m::ProxyConfig>(std::move(received));
    fill_in_unknown(entry, *config);
    entry.stored = nullptr;
    const auto apply = [this, config, id = entry.record.id(), ticket = entry.ticket] {
      auto* waiting = current(id, ticket);
      if (waiting == nullptr)
        return;
      waiting->ticket = 0;
      waiting->version = config->version();
      core_.apply(id, config);
      hosts_->carry_out();
      poll(id);
    };
    if (entry.drains_until)
      apply();
    else
      store_->save(config, entry.registration, apply);
  }

  // Here and not only in the sidecar, so that its successor and its file have those parts too.
  void fill_in_unknown(hosted& entry, m::ProxyConfig& config) const {
    if (!m::has_unknown_parts(config))
      return entry.unknown_since.reset();
    for (const auto& before : {core_.config_of(entry.record.id()), entry.stored}) {
      if (before)
        m::keep_last_known(*before, config);
    }
    entry.unknown_since = entry.unknown_since.value_or(steady_now());
    const std::chrono::nanoseconds age = steady_now() - *entry.unknown_since;
    config.set_age(std::max<std::int64_t>({config.age(), age.count(), 1}));
  }

  // The next tick repeats the query.
  void on_failure(const std::string& id, std::uint64_t ticket, const m::failure& why) {
    auto* entry = current(id, ticket);
    if (entry == nullptr)
      return;
    entry->ticket = 0;
    entry->version.clear();
    core_.mark_outdated(id);
    const auto text = m::text_of(why);
    if (std::exchange(entry->last_error, text) != text) {
      if (!entry->drains_until)
        log::warn("connect: no configuration for the hosted sidecar {:?}: {}", id, text);
      // It would no longer hear of a new deny.
      if (why.code == m::errc::forbidden) {
        entry->stored = nullptr;
        store_->remove(id);
        core_.suspend(id, text);
      }
    }
    hosts_->carry_out();
  }

  void report(host_frame& frame, report_done on_done) {
    const auto& id = frame.id();
    const auto found = running_.find(id);
    if (found == running_.end())
      return on_done(false);
    if (frame.has_traffic())
      return report_traffic(std::move(*frame.mutable_traffic()), found->second.token, on_done);
    m::Propose proposal;
    proposal.mutable_context()->set_token(found->second.token);
    proposal.mutable_command()->mutable_connections_observed()->Swap(frame.mutable_observed());
    const auto finish = [id, on_done = std::move(on_done)](const std::string& error) {
      if (!error.empty())
        log::warn("connect: the hosted sidecar {:?} could not report its connections: {}", id,
                  error);
      on_done(error.empty());
    };
    request(node_.router, caf::infinite, std::move(proposal))
        .then([finish](const m::CommandResult& outcome) { finish(outcome.error()); },
              [this, finish](const caf::error& why) {
                if (from_caf(why).reason == m::error_reason::servers_not_upgraded)
                  node_.conditions->raise(
                      {.kind = condition_kinds::task,
                       .subject = "audit",
                       .title = "A sidecar on {node} cannot record its connections",
                       .cause = text_of(why),
                       .remedy = "needs_servers"},
                      std::chrono::minutes{1});
                finish(text_of(why));
              });
  }

  void report_traffic(m::TrafficReport traffic, const std::string& token,
                      const report_done& on_done) {
    traffic.clear_context();
    traffic.mutable_context()->set_token(token);
    request(caf::actor_cast<caf::actor>(node_.router), caf::infinite, std::move(traffic))
        .then([on_done](const m::TrafficRecorded&) { on_done(true); },
              [on_done](const caf::error& why) {
                log::debug("connect: a hosted sidecar could not report its traffic: {}",
                           text_of(why));
                on_done(false);
              });
  }

  hosted_sidecars_settings settings_;
  std::map<std::string, hosted> running_;
  supervisor_core core_;
  std::optional<host_supervisor> hosts_;
  std::optional<config_store> store_;
  timer tick_{*this, [this] { on_tick(); }};
};

}  // namespace

hosted_sidecars_actor start(const node_context& node, hosted_sidecars_settings settings) {
  return node.own(node.system->spawn<hosted_sidecars>(node, std::move(settings)));
}

}  // namespace troupe::actors::mesh_proxy
