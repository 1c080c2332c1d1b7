// Proxies and gateways: their central configuration, and the reports to `on_proxies`.
#include <algorithm>
#include <utility>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/mesh/central_config.hpp"

namespace troupe::actors {

void local_registry_state::follow_proxies() {
  for (const auto& id : state_->take_changed_proxies()) {
    reports_.note_change(id);
    exposed_->note_proxy(id);
    if (!state_->proxies().contains(id)) {
      central_.forget(id);
      reports_.forget_sync_context(id);
    } else if (settings_.central_service_config) {
      central_.follow(id, m::central_config_query(state_->registered_service(id)),
                      central_config_readers(id));
    }
    state_->hold_service(id, central_.blocks_sync(id));
  }
  auto output = central_.take_output(now(), seen_.was_read() && core_->reaches_catalog());
  for (const auto ticket : output.cancelled) {
    m::CancelQuery cancel;
    cancel.set_ticket(ticket);
    self_->send(node_.waiting_router, std::move(cancel));
  }
  for (auto& [id, query] : output.requests)
    query_central_config(id, std::move(query));
  decide_ports();
  expose_checks();
  report_proxies();
}

void local_registry_state::expose_checks() {
  const auto changes = exposed_->settle(*state_);
  for (const auto& id : changes.checks) {
    if (const auto* check = state_->find_check(id)) {
      state_->set_exposed_port(id, exposed_->port_of(id));
      start_prober(*check);
    }
  }
  for (const auto& id : changes.without_port)
    log::warn(
        "agent: No port is free from ports.expose_min_port to ports.expose_max_port; probing the "
        "check directly: check={}",
        id);
  for (const auto& id : changes.proxies)
    reports_.note_change(id);
  if (!changes.checks.empty())
    core_->on_local_change();
}

// The router answers in any case.
void local_registry_state::query_central_config(const std::string& id,
                                                m::ServiceConfigQuery query) {
  const auto ticket = query.context().ticket();
  self_->request(node_.waiting_router, caf::infinite, std::move(query))
      .then(
          [this, id, ticket](m::ServiceConfigEntries& entries) {
            if (central_.on_response(id, ticket, position_of(entries.meta())))
              on_central_config(id, state_->set_central_config(id, std::move(entries)));
          },
          [this, id, ticket](const caf::error& error) {
            using enum central_config_core::failed;
            const auto why = from_caf(error);
            const auto failed = central_.on_failure(id, ticket, why, now());
            if (failed == not_yet)
              return turn();
            // Servers that do not know the request have no entries to merge.
            if (failed == first && why.code != m::errc::unknown_request)
              log::warn("agent: Failed to fetch central configuration: service={} error={}", id,
                        text_of(error));
            on_central_config(id, false);
          });
}

void local_registry_state::on_central_config(const std::string& id, bool is_changed) {
  reports_.note_change(id);
  const bool is_released = state_->is_held(id) && !central_.blocks_sync(id);
  if (is_released) {
    state_->hold_service(id, false);
    for (auto& waiter : change_waiters_) {
      if (waiter.held.erase(id) != 0)
        waiter.round = rounds_.next();
    }
  }
  if (is_changed) {
    ports_->note_service(*state_, id);
    exposed_->note_proxy(id);
    answer_waiters();
  }
  if (is_changed || is_released)
    core_->on_local_change();
  turn();
}

void local_registry_state::note_sync_context(const sync_step& step,
                                             const m::RequestContext& accepted) {
  for (const auto& mark : step.marks) {
    if (mark.what != sync_item::service || !state_->proxies().contains(mark.id))
      continue;
    reports_.note_sync_context(mark.id, accepted);
    central_.retry(mark.id);  // a token that was denied may be valid by now
  }
}

m::LocalProxy local_registry_state::local_proxy(const std::string& id) const {
  m::LocalProxy proxy;
  *proxy.mutable_service() = *state_->find_service(id);
  exposed_->add_paths(*proxy.mutable_service());
  const auto& conflicts = ports_->owners().conflicts();
  if (const auto lost = conflicts.find(id); lost != conflicts.end())
    proxy.set_refusal(lost->second.text(true));
  proxy.set_lacks_central_config(central_.is_unknown(id));
  *proxy.mutable_registered() = state_->registered_service(id).proxy();
  *proxy.mutable_caller() = reports_.caller_of(id, contexts_for(state_->credential_of(id)));
  return proxy;
}

void local_registry_state::report_proxies() {
  if (!settings_.on_proxies)
    return reports_.discard_changes();
  const auto build = [this](const std::string& id) { return local_proxy(id); };
  if (auto report = reports_.take_report(*state_, central_, build))
    settings_.on_proxies(*std::move(report));
}

}  // namespace troupe::actors
