// The validation and permissions of atomic changes and KV history.
#include "actors/kv_shard/commands.hpp"
#include "actors/kv_shard/requests.hpp"
#include "actors/rpc/router/settling.hpp"
#include "messages/kv/key_rules.hpp"
#include "messages/kv/kv_change.hpp"

namespace troupe::actors {

namespace {

// Also for keys that do not exist yet, so the decision cannot be outdated when the write commits.
m::result<void> authorize_scope(const caller& who, const m::KvScope& scope, access needed) {
  if (!scope.is_prefix())
    return authorize(who, resource::key, scope.name(), needed);
  if (who.may.allow_under(resource::key, scope.name(), needed))
    return {};
  auto why = denied(who, resource::key, scope.name(), needed);
  why.detail += ", or on a key under it";
  return why;
}

m::result<void> authorize_change(const asking& who, const m::KvApply& change, access needed) {
  const auto& scope = change.scope();
  if (change.has_watch() || change.entries().empty()) {
    if (auto allowed = authorize(who.by, resource::key, scope.name(), needed); !allowed)
      return allowed;
  }
  if (change.prune() || m::is_rollback(change)) {
    // The plan names keys that the caller has not.
    auto allowed = authorize_scope(who.by, scope, needed);
    return allowed ? permit_history_read(scope, who) : allowed;
  }
  // Equal keys too: the plan would reveal that they are equal.
  for (const auto& entry : change.entries()) {
    if (auto allowed = authorize(who.by, resource::key, entry.key(), needed); !allowed)
      return allowed;
  }
  return {};
}

}  // namespace

m::result<void> command_rule<m::KvApply>::validate(m::KvApply& command,
                                                   const router::settling& here) {
  command.set_now(here.unix_now_ns ? here.unix_now_ns() : 0);
  command.clear_replicated();
  if (auto valid = m::validate_kv_apply(command); !valid)
    return valid;
  for (const auto& [prefix, source] : here.replicated_prefixes) {
    if (!m::covers(command.scope(), prefix) && !command.scope().name().starts_with(prefix))
      continue;
    auto& replicated = *command.add_replicated();
    replicated.set_key(prefix);
    replicated.set_origin(source);
  }
  return {};
}

m::result<void> command_rule<m::KvApply>::permit(const m::KvApply& command,
                                                 const m::RequestContext& /*context*/,
                                                 const asking& who) {
  return authorize_change(who, command, access::write);
}

m::result<void> command_rule<m::KvResolve>::validate(m::KvResolve& command,
                                                     const router::settling& /*here*/) {
  return m::check_kv_key(command.scope().name(), command.scope().is_prefix());
}

// Whoever could record a watch can end it.
m::result<void> command_rule<m::KvResolve>::permit(const m::KvResolve& command,
                                                   const m::RequestContext& /*context*/,
                                                   const asking& who) {
  return command.change() != 0
             ? authorize(who.by, resource::key, command.scope().name(), access::write)
             : authorize_scope(who.by, command.scope(), access::write);
}

m::result<void> command_rule<m::KvTrackingWrite>::validate(m::KvTrackingWrite& command,
                                                           const router::settling& /*here*/) {
  return m::validate_kv_tracking(command);
}

// A writer alone could retain other writers' secrets, or erase its own trace.
m::result<void> command_rule<m::KvTrackingWrite>::permit(const m::KvTrackingWrite& command,
                                                         const m::RequestContext& /*context*/,
                                                         const asking& who) {
  if (auto allowed = authorize(who.by, resource::operator_, {}, access::write); !allowed)
    return allowed;
  m::KvScope scope;
  scope.set_is_prefix(command.verb() != m::KvTrackingWrite::PURGE_KEY);
  scope.set_name(scope.is_prefix() ? command.prefix() : command.key());
  return authorize_scope(who.by, scope, access::write);
}

early_response<m::KvPlan> rule<m::KvPlanQuery>::settle(m::KvPlanQuery& request,
                                                       const router::settling& here) {
  if (auto valid = command_rule<m::KvApply>::validate(*request.mutable_change(), here); !valid)
    return valid.error();
  return std::nullopt;
}

bool rule<m::KvPlanQuery>::settles_slowly(const m::KvPlanQuery& request) {
  constexpr int inline_entries_max = 1000;
  return request.change().entries_size() > inline_entries_max;
}

m::result<void> rule<m::KvPlanQuery>::permit(const m::KvPlanQuery& request, const asking& who) {
  return authorize_change(who, request.change(), access::read);
}

// Without it, an empty history would not tell a denial from a prefix that has not changed.
m::result<void> permit_history_read(const m::KvScope& scope, const asking& who) {
  const bool lists = scope.is_prefix() && who.facts.lists_need_permission();
  return authorize(who.by, resource::key, scope.name(), lists ? access::list : access::read);
}

}  // namespace troupe::actors
