#include "actors/agent/registry/sync_rejections.hpp"

#include <algorithm>

#include "actors/agent/condition_kinds.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/error_reason.hpp"
#include "messages/kv/quota_feature.hpp"

namespace troupe::actors {

namespace m = messages;

namespace {

// Only the instance's own token can undo the mark, so a check without a result does not count. Nor
// does an alias check that merely cannot read its target.
bool proves_failure(const local_state& state, const std::string& node,
                    const local_state::check_entry& check) {
  if (check.shown.status() != "critical" || check.shown.service_id().empty())
    return false;
  if (state.aliases().contains(check.shown.check_id())) {
    return is_local_alias(check.definition, node) &&
           std::ranges::any_of(state.checks_of(check.definition.alias_service()),
                               [&](const auto& id) {
                                 return !state.aliases().contains(id) &&
                                        proves_failure(state, node, *state.find_check(id));
                               });
  }
  return check.critical_since || m::is_maintenance(check.shown.check_id());
}

}  // namespace

void sync_rejections::note_rejection(const sync_step& step, const m::failure& why) {
  for (const auto& mark : step.marks)
    rejections_[{mark.what, mark.id}] = {why};
}

void sync_rejections::note_accepted(const sync_step& step) {
  for (const auto& mark : step.marks)
    rejections_.erase({mark.what, mark.id});
}

void sync_rejections::note_hidden_failure(const std::string& check_id) {
  rejections_[{sync_item::check, check_id}].hides_failure = true;
}

void sync_rejections::report(local_state& state, bool was_compared) {
  // An ended token matters even while the catalog happens to be right, so these are retried.
  for (const auto& [item, rejected] : rejections_) {
    if (rejected.why.code == m::errc::forbidden && item.first == sync_item::service)
      state.mark_service(item.second, false);
    if (rejected.why.code == m::errc::forbidden && item.first == sync_item::check)
      state.mark_check(item.second, false);
  }
  std::erase_if(rejections_, [&](const auto& each) {
    const auto& [what, id] = each.first;
    switch (what) {
      case sync_item::service:
        return was_compared ? !state.services_to_sync().contains(id)
                            : !state.services().contains(id);
      case sync_item::check:
        return was_compared ? !state.checks_to_sync().contains(id) : !state.checks().contains(id);
      case sync_item::removed_service:
        return !state.removed_services().contains(id);
      case sync_item::removed_check:
        return !state.removed_checks().contains(id);
      default:
        return was_compared && state.node_in_sync();
    }
  });
  conditions_ = table_->hold(conditions(state));
}

std::vector<condition> sync_rejections::conditions(const local_state& state) const {
  std::vector<condition> found;
  for (const auto& [item, rejected] : rejections_) {
    const auto& [what, id] = item;
    const auto* service = state.find_service(
        what == sync_item::check           ? state.find_check(id)->shown.service_id()
        : what == sync_item::removed_check ? state.removed_checks().at(id).service_id
                                           : id);
    auto& added =
        found.emplace_back(condition{.kind = condition_kinds::registration,
                                     .title = "The catalog rejects updates of the node {node}",
                                     .cause = rejected.why.detail});
    if (rejected.why.code == m::errc::forbidden)
      added.remedy = service == nullptr ? "agent_token" : "service_token";
    if (rejected.why.reason == m::reasons::quota_exceeded)
      added.remedy = "service_quota";
    if (service != nullptr) {
      added.service = service->service();
      added.is_critical = rejected.hides_failure;
      added.title = added.is_critical
                        ? added.service + " on {node} has failed, but may still be in discovery"
                        : "The catalog rejects updates of " + added.service + " on {node}";
    } else if (what == sync_item::removed_service) {
      // Its name is gone, so ACLs could not hide a cause that quotes it.
      added.subject = "deregistration";
      added.title = "A deregistered instance on {node} may still be in discovery";
      added.cause = "The catalog rejects its removal";
    }
  }
  return found;
}

m::RegisterRequest failed_checks_of(const local_state& state, const std::string& node,
                                    const sync_step& denied) {
  auto request = denied.command.register_();
  request.clear_service();
  request.clear_checks();
  request.set_skip_node_update(true);
  for (const auto& sent : denied.command.register_().checks()) {
    const auto* check = state.find_check(sent.check_id());
    if (check == nullptr || sent.status() != "critical" || !proves_failure(state, node, *check))
      continue;
    auto& marked = *request.add_checks() = sent;
    marked.set_output("Critical until it is registered again with a valid token. " + sent.output());
  }
  return request;
}

}  // namespace troupe::actors
