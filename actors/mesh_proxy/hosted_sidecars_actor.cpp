#include "actors/mesh_proxy/hosted_sidecars_actor.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include <caf/send.hpp>

#include "actors/acl/requests.hpp"
#include "actors/mesh_proxy/sidecar.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/io_actor.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/command.pb.h"
#include "messages/failure_text.hpp"
#include "messages/mesh/central_config.hpp"
#include "messages/mesh/intention_commands.pb.h"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::chrono::seconds hosted_drain_timeout{30};
constexpr std::chrono::milliseconds hosted_retry_delay{500};

class hosted_sidecars final : public io_actor<hosted_sidecars_actor> {
 public:
  hosted_sidecars(caf::actor_config& config, io_thread& thread, hosted_sidecars_needs needs)
      : io_actor(config, thread), needs_(std::move(needs)) {}

  behavior_type make_behavior() override {
    return {
        // From the local registry.
        [this](const m::LocalProxies& changes) { on_changes(changes); },
        // From itself.
        [this](const m::ProxyConfigTick&) {
          for (const auto& id : std::exchange(failed_, {}))
            poll(id);
        },
    };
  }

  void on_exit() override {
    running_.clear();
    draining_->clear();
    needs_ = {};
  }

 private:
  struct hosted {
    std::unique_ptr<sidecar> proxy;
    std::string token;
    std::string version;
    std::uint64_t ticket = 0;  // of the open query; a response to any other one is outdated
    std::string last_error;
  };
  using draining_sidecars = std::map<const sidecar*, std::unique_ptr<sidecar>>;

  void on_changes(const m::LocalProxies& changes) {
    for (const auto& id : changes.removed())
      stop(id);
    for (const auto& changed : changes.changed()) {
      const auto& kind = changed.service().kind();
      if ((kind == "connect-proxy" || kind == "mesh-gateway") && m::is_hosted(changed.service()))
        run(changed.service().id(), presented_token(changed.caller()));
      else
        stop(changed.service().id());
    }
  }

  void run(const std::string& id, const std::string& token) {
    auto& entry = running_[id];
    if (entry.proxy && entry.token == token)
      return;
    entry.token = token;
    if (!entry.proxy) {
      log::info("connect: hosting the sidecar {:?}", id);
      sidecar_options options{.name = id, .is_hosted = true};
      options.report = [this, id](m::ConnectionsObserved observed, report_done on_done) {
        report(id, observed, on_done);
      };
      entry.proxy = std::make_unique<sidecar>(home().context(), std::move(options));
    }
    poll(id);
  }

  void stop(const std::string& id) {
    auto ended = running_.extract(id);
    if (!ended)
      return;
    cancel(ended.mapped());
    auto* proxy = ended.mapped().proxy.get();
    draining_->emplace(proxy, std::move(ended.mapped().proxy));
    proxy->drain(hosted_drain_timeout, [all = std::weak_ptr(draining_), proxy] {
      if (const auto alive = all.lock())
        alive->erase(proxy);
    });
  }

  void cancel(const hosted& entry) {
    m::CancelQuery request;
    request.set_ticket(entry.ticket);
    send(needs_.configs, std::move(request));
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
    if (entry.ticket != 0)
      cancel(entry);
    entry.ticket = ++last_ticket_;
    const auto ask = [this, id, ticket = entry.ticket] { ask_for_config(id, ticket); };
    if (!needs_.access || !needs_.access->needs_resolution(entry.token))
      return ask();
    const auto on_rights = [ask](const m::AclRights&) { ask(); };
    const auto on_error = [ask](const caf::error&) { ask(); };
    m::AclRightsQuery query;
    query.mutable_context()->set_token(entry.token);
    if (needs_.access->wants_to_be_told()) {
      query.mutable_options()->mutable_cache()->set_must_revalidate(true);
      request(needs_.cache, caf::infinite, std::move(query)).then(on_rights, on_error);
    } else {
      request(needs_.router, caf::infinite, std::move(query)).then(on_rights, on_error);
    }
  }

  void ask_for_config(const std::string& id, std::uint64_t ticket) {
    const auto* entry = current(id, ticket);
    if (entry == nullptr)
      return;
    m::ProxyConfigQuery query;
    query.mutable_context()->set_token(entry->token);
    query.mutable_context()->set_ticket(ticket);
    query.set_proxy_id(id);
    query.set_hash(entry->version);
    query.set_takes_patch(true);
    request(needs_.configs, caf::infinite, std::move(query))
        .then([this, id, ticket](m::ProxyConfigs& found) { on_config(id, ticket, found); },
              [this, id, ticket](const caf::error& why) { on_failure(id, ticket, from_caf(why)); });
  }

  void on_config(const std::string& id, std::uint64_t ticket, m::ProxyConfigs& found) {
    auto* entry = current(id, ticket);
    if (entry == nullptr)
      return;
    entry->ticket = 0;
    entry->last_error.clear();
    if (std::exchange(entry->version, found.config().version()) != found.config().version()) {
      if (!found.config().has_patch())
        entry->proxy->apply(std::move(*found.mutable_config()));
      else if (!entry->proxy->patch(found.config()))
        entry->version.clear();
    }
    poll(id);
  }

  void on_failure(const std::string& id, std::uint64_t ticket, const m::failure& why) {
    auto* entry = current(id, ticket);
    if (entry == nullptr)
      return;
    entry->ticket = 0;
    entry->version.clear();
    entry->proxy->mark_outdated();
    const auto text = m::text_of(why);
    if (std::exchange(entry->last_error, text) != text) {
      log::warn("connect: no configuration for the hosted sidecar {:?}: {}", id, text);
      // It would no longer hear of a new deny.
      if (why.code == m::errc::forbidden)
        entry->proxy->suspend(text);
    }
    if (failed_.empty())
      home().post_after(hosted_retry_delay, [self = caf::actor_cast<hosted_sidecars_actor>(this)] {
        caf::anon_send(self, m::ProxyConfigTick{});
      });
    failed_.insert(id);
  }

  void report(const std::string& id, m::ConnectionsObserved& observed, report_done& on_done) {
    const auto found = running_.find(id);
    if (found == running_.end())
      return on_done(false);
    m::Propose proposal;
    proposal.mutable_context()->set_token(found->second.token);
    proposal.mutable_command()->mutable_connections_observed()->Swap(&observed);
    const auto finish = [id, on_done = std::move(on_done)](const std::string& error) {
      if (!error.empty())
        log::warn("connect: the hosted sidecar {:?} could not report its connections: {}", id,
                  error);
      on_done(error.empty());
    };
    request(needs_.router, caf::infinite, std::move(proposal))
        .then([finish](const m::CommandResult& outcome) { finish(outcome.error()); },
              [finish](const caf::error& why) { finish(text_of(why)); });
  }

  hosted_sidecars_needs needs_;
  std::map<std::string, hosted> running_;
  std::shared_ptr<draining_sidecars> draining_ = std::make_shared<draining_sidecars>();
  std::set<std::string> failed_;
  // Apart from the tickets of the gateways' lanes.
  std::uint64_t last_ticket_ = std::uint64_t{255} << 56;
};

}  // namespace

hosted_sidecars_actor spawn_hosted_sidecars(caf::actor_system& system, io_thread& home,
                                            hosted_sidecars_needs needs) {
  return system.spawn<hosted_sidecars>(std::ref(home), std::move(needs));
}

}  // namespace troupe::actors::mesh_proxy
