// Who may register what, and which tokens the registry uses on behalf of a registration.
#include <utility>

#include <caf/send.hpp>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/authorization/authorize_writes.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/telemetry/log.hpp"

namespace troupe::actors {

namespace {

// IDs come from callers and a series lives as long as the process, so both are bounded.
constexpr std::size_t labelled_ids_max = 100;
constexpr std::size_t labelled_id_bytes_max = 200;

constexpr const char* servers_service = "consul";

m::RequestContext context_of_token(const std::string& token) {
  m::RequestContext context;
  sync_with(context, token);
  return context;
}

m::RequestContext context_of_node() {
  return as_this_node<m::Propose>().context();
}

}  // namespace

void local_registry_state::subscribe_to_acl_changes() {
  // A weak reference: the subscriptions must not keep their owner alive.
  const auto post = [weak = self_->address()](bool agent_tokens_changed) {
    m::RegistryNotice tick;
    tick.set_agent_tokens_changed(agent_tokens_changed);
    tick.set_permissions_changed(!agent_tokens_changed);
    if (const auto registry = caf::actor_cast<local_registry_actor>(weak))
      caf::anon_send(registry, std::move(tick));
  };
  subscriptions_.push_back(settings_.tokens->subscribe([post] { post(true); }));
  if (!node_.access)
    return;
  subscriptions_.push_back(node_.access->subscribe([this, post] {
    if (!permissions_changed_.exchange(true))
      post(false);
  }));
}

void local_registry_state::on_acl_change(const m::RegistryNotice& change) {
  if (change.permissions_changed())
    permissions_changed_ = false;
  if (!change.agent_tokens_changed())
    return;
  tokens_are_tested_ = false;
  core_->on_tokens_changed();
  state_->mark_proxies_changed();
  for (const auto& id : state_->aliases()) {
    if (const auto& alias = *state_->find_check(id); alias.credential.token.empty())
      start_prober(alias);
  }
}

// -- permissions ---------------------------------------------------------------

m::result<caller_ptr> local_registry_state::find_caller(const m::RequestContext& context) const {
  if (node_.access)
    return node_.access->find(context);
  return own_work(context_of_node(), {});
}

m::result<void> local_registry_state::permit(const m::RegisterService& request,
                                             const service_plan& plan) const {
  const auto who = find_caller(request.context());
  if (!who)
    return who.error();
  if (auto allowed = permit(**who, plan.main); !allowed || plan.sidecar.empty())
    return allowed;
  // The gateway has resolved a sidecar's own token too.
  auto context = request.context();
  if (const auto& token = request.service().connect().sidecar_service().token(); !token.empty())
    context.set_token(token);
  const auto of_sidecar = find_caller(context);
  if (!of_sidecar)
    return of_sidecar.error();
  return permit(**of_sidecar, plan.sidecar.front());
}

m::result<void> local_registry_state::permit(const caller& who,
                                             const planned_service& planned) const {
  auto allowed = authorize_service_write(who, planned.service);
  // That row is the leader's: it is in the catalog but not here.
  if (allowed && m::folded(planned.service.id()) == servers_service)
    allowed = authorize(who, resource::service, servers_service, access::write);
  for (const auto& id : state_->services_like(planned.service.id())) {
    if (allowed)
      allowed =
          authorize(who, resource::service, state_->find_service(id)->service(), access::write);
  }
  for (const auto& check : planned.checks) {
    if (allowed)
      allowed = permit(who, check.shown);
  }
  return allowed;
}

m::result<void> local_registry_state::permit(const caller& who, const m::HealthCheck& check) const {
  const auto write = [&](const m::HealthCheck& row) {
    m::result<void> decision;
    if (!row.service_id().empty())
      decision = authorize(who, resource::service, row.service_name(), access::write);
    if (decision && needs_node_write(row))
      decision = authorize(who, resource::node, settings_.node.node(), access::write);
    return decision;
  };
  auto allowed = write(check);
  for (const auto& id : state_->checks_like(check.check_id())) {
    if (allowed)
      allowed = write(state_->find_check(id)->shown);
  }
  return allowed;
}

// -- tokens --------------------------------------------------------------------

local_registry_state::contexts local_registry_state::contexts_for(
    const sync_credential& credential) const {
  auto token = credential.token;
  if (token.empty() && credential.fallback == token_fallback::configuration)
    token = settings_.tokens->get(agent_token::config_file_service_registration);
  if (!token.empty())
    return {context_of_token(token)};
  auto by_default = context_of_token(settings_.tokens->get(agent_token::default_));
  if (credential.fallback == token_fallback::default_token)
    return {by_default};
  // Without an agent token the node's own requests carry the default token.
  if (settings_.tokens->get(agent_token::agent).empty())
    return {context_of_node()};
  return {context_of_node(), by_default};
}

// A proxy often outlives the token that registered it.
local_registry_state::contexts local_registry_state::central_config_readers(
    const std::string& id) const {
  auto found = contexts_for(state_->credential_of(id));
  if (found.front().token_only())
    found.push_back(context_of_node());
  return found;
}

local_registry_state::contexts local_registry_state::contexts_for(const sync_step& step) const {
  const auto& registration = step.command.register_();
  if (step.command.has_register_() && !registration.has_service() && registration.checks().empty())
    return {context_of_node()};
  auto found = contexts_for(step.credential);
  if (!step.command.has_deregister() || !found.front().token_only())
    return found;
  // Tokens are often deleted together with their service. But the node must not remove the check of
  // an instance that stays, which could revive it.
  const auto check = state_->removed_checks().find(step.command.deregister().check_id());
  if (check == state_->removed_checks().end() ||
      !state_->services().contains(check->second.service_id))
    found.push_back(context_of_node());
  else if (const auto own = state_->credential_of(check->second.service_id); own != step.credential)
    std::ranges::copy(contexts_for(own), std::back_inserter(found));
  return found;
}

local_registry_state::contexts local_registry_state::alias_readers(
    const local_state::check_entry& alias) const {
  if (!alias.definition.token().empty())
    return {context_of_token(alias.definition.token())};
  auto found = contexts_for(alias.credential);
  // Consul reads with the default token even where a registration token is set.
  if (alias.credential.fallback == token_fallback::configuration && found.front().token_only())
    found.push_back(context_of_token(settings_.tokens->get(agent_token::default_)));
  return found;
}

void local_registry_state::report_denied(const sync_mark& mark, const std::string& why) {
  if (mark.what == sync_item::node) {
    log::warn("agent: Node info update blocked by ACLs: node={} error={}", settings_.node.node(),
              why);
    node_.metrics->counter({"acl.blocked.node.registration"}, "Node updates that ACLs denied.")
        .add();
    return;
  }
  const bool is_service =
      mark.what == sync_item::service || mark.what == sync_item::removed_service;
  const bool registers = mark.what == sync_item::service || mark.what == sync_item::check;
  const std::string kind = is_service ? "service" : "check";
  const std::string operation = registers ? "registration" : "deregistration";
  log::warn("agent: {} {} blocked by ACLs: {}={} error={}", is_service ? "Service" : "Check",
            operation, kind, mark.id, why);
  if (labelled_ids_.size() < labelled_ids_max && mark.id.size() <= labelled_id_bytes_max)
    labelled_ids_.insert(mark.id);
  metric_name series{"acl.blocked." + kind + "." + operation};
  series.labels.emplace_back(kind, labelled_ids_.contains(mark.id) ? mark.id : "_other");
  node_.metrics->counter(series, "Catalog updates of this agent that ACLs denied.").add();
}

}  // namespace troupe::actors
