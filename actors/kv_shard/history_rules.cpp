// The validation and permissions of atomic changes and KV history.
#include "actors/kv_shard/commands.hpp"
#include "actors/kv_shard/requests.hpp"
#include "actors/rpc/router/settling.hpp"
#include "messages/kv/kv_change.hpp"

namespace troupe::actors {

namespace {

// Also for keys that do not exist yet, so the decision cannot be outdated when the write commits.
m::result<void> authorize_whole_prefix(const caller& who, const std::string& prefix) {
  if (who.may.allow_under(resource::key, prefix, access::write))
    return {};
  auto why = denied(who, resource::key, prefix, access::write);
  why.detail += ", or on a key under it";
  return why;
}

}  // namespace

m::result<void> command_rule<m::KvApply>::validate(m::KvApply& command,
                                                   const router::settling& here) {
  command.set_now(here.unix_now_ns ? here.unix_now_ns() : 0);
  return m::validate_kv_apply(command);
}

m::result<void> command_rule<m::KvApply>::permit(const m::KvApply& command,
                                                 const m::RequestContext& /*context*/,
                                                 const asking& who) {
  const auto& scope = command.scope();
  if (scope.is_prefix() && (command.prune() || command.rollback_to() != 0))
    return authorize_whole_prefix(who.by, scope.name());
  if (command.entries().empty())
    return authorize(who.by, resource::key, scope.name(), access::write);
  // Equal keys too: the plan would reveal that they are equal.
  for (const auto& entry : command.entries()) {
    if (auto allowed = authorize(who.by, resource::key, entry.key(), access::write); !allowed)
      return allowed;
  }
  return {};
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
  return authorize_whole_prefix(who.by, command.prefix());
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
  return command_rule<m::KvApply>::permit(request.change(), request.context(), who);
}

// Without it, an empty history would not tell a denial from a prefix that has not changed.
m::result<void> permit_history_read(const m::KvScope& scope, const asking& who) {
  const bool lists = scope.is_prefix() && who.facts.lists_need_permission();
  return authorize(who.by, resource::key, scope.name(), lists ? access::list : access::read);
}

}  // namespace troupe::actors
