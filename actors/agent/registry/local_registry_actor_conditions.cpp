// What the catalog does not show: rejected updates, and instances that were reaped.
#include "actors/acl/requests.hpp"
#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/cluster_view/reaped_instance.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/catalog/check_ids.hpp"

namespace troupe::actors {

// -- rejected updates --------------------------------------------------------------

void local_registry_state::note_rejection(const sync_step& step, const m::failure& why) {
  for (const auto& mark : step.marks)
    rejections_[{mark.what, mark.id}] = {why};
}

// Only the instance's own token can undo the mark, so a check without a result does not count. Nor
// does an alias check that merely cannot read its target.
bool local_registry_state::proves_failure(const local_state::check_entry& check) const {
  if (check.shown.status() != "critical" || check.shown.service_id().empty())
    return false;
  if (state_->aliases().contains(check.shown.check_id())) {
    return is_local_alias(check.definition, settings_.node.node()) &&
           std::ranges::any_of(
               state_->checks_of(check.definition.alias_service()), [this](const auto& id) {
                 return !state_->aliases().contains(id) && proves_failure(*state_->find_check(id));
               });
  }
  return check.critical_since || m::is_maintenance(check.shown.check_id());
}

// It is part of the round, so that it cannot overtake a later update.
void local_registry_state::mark_failed_as_node(const sync_step& denied) {
  auto proposal = as_this_node<m::Propose>();
  auto& request = *proposal.mutable_command()->mutable_register_() = denied.command.register_();
  request.clear_service();
  request.clear_checks();
  request.set_skip_node_update(true);
  std::vector<std::string> ids;
  for (const auto& sent : denied.command.register_().checks()) {
    const auto* check = state_->find_check(sent.check_id());
    if (check == nullptr || sent.status() != "critical" || !proves_failure(*check))
      continue;
    auto& marked = *request.add_checks() = sent;
    marked.set_output("Critical until it is registered again with a valid token. " + sent.output());
    ids.push_back(sent.check_id());
  }
  if (ids.empty() || name_is_taken_)
    return;
  ++sending_.under_way;
  // The state machine refuses it only if the catalog lacks the instance.
  self_->request(needs_.router, timeout_after_hold(catalog_margin), std::move(proposal))
      .then([this](const m::CommandResult&) { steps_ended(); },
            [this, ids](const caf::error&) {
              for (const auto& id : ids)
                rejections_[{sync_item::check, id}].hides_failure = true;
              steps_ended();
            });
}

// So that an operator learns of an ended token before the instance fails or restarts. The write
// that follows decides.
void local_registry_state::check_service_tokens() {
  constexpr std::size_t tokens_per_round = 16;
  if (!needs_.access || !needs_.access->enabled())
    return;
  std::map<std::string, std::vector<std::string>> ids_by_token;
  for (const auto& [id, entry] : state_->services()) {
    if (!entry.credential.token.empty() && entry.sync.in_sync)
      ids_by_token[entry.credential.token].push_back(id);
  }
  std::vector<std::pair<std::string, std::vector<std::string>>> chosen;
  std::ranges::sample(ids_by_token, std::back_inserter(chosen), tokens_per_round, random_);
  for (auto& each : chosen) {
    m::AclRightsQuery query;
    query.mutable_context()->set_token(each.first);
    query.mutable_context()->set_rate_exempt(true);
    query.mutable_options()->set_consistency(m::STALE);
    const auto resend = [this, ids = std::move(each.second)] {
      for (const auto& id : ids)
        state_->mark_service(id, false);
      changed();
    };
    self_->request(needs_.router, timeout_after_hold(catalog_margin), std::move(query))
        .then(
            [this, resend](const m::AclRights& rights) {
              if (!rights.known() || (rights.expiration_time() != 0 &&
                                      rights.expiration_time() < needs_.unix_now_ns()))
                resend();
            },
            [resend](const caf::error& why) {
              if (from_caf(why).code == m::errc::forbidden)
                resend();
            });
  }
}

// `was_compared`: the sync flags have just been set from the catalog.
void local_registry_state::report_rejections(bool was_compared) {
  // An ended token matters even while the catalog happens to be right, so these are retried.
  for (const auto& [item, rejected] : rejections_) {
    if (rejected.why.code == m::errc::forbidden && item.first == sync_item::service)
      state_->mark_service(item.second, false);
    if (rejected.why.code == m::errc::forbidden && item.first == sync_item::check)
      state_->mark_check(item.second, false);
  }
  std::erase_if(rejections_, [&](const auto& each) {
    const auto& [what, id] = each.first;
    switch (what) {
      case sync_item::service:
        return was_compared ? !state_->services_to_sync().contains(id)
                            : !state_->services().contains(id);
      case sync_item::check:
        return was_compared ? !state_->checks_to_sync().contains(id)
                            : !state_->checks().contains(id);
      case sync_item::removed_service:
        return !state_->removed_services().contains(id);
      case sync_item::removed_check:
        return !state_->removed_checks().contains(id);
      default:
        return was_compared && state_->node_in_sync();
    }
  });
  std::vector<condition> found;
  for (const auto& [item, rejected] : rejections_) {
    const auto& [what, id] = item;
    const auto* service = state_->find_service(
        what == sync_item::check           ? state_->find_check(id)->shown.service_id()
        : what == sync_item::removed_check ? state_->removed_checks().at(id).service_id
                                           : id);
    auto& added =
        found.emplace_back(condition{.kind = "registration",
                                     .title = "The catalog rejects updates of the node {node}",
                                     .cause = rejected.why.detail});
    if (rejected.why.code == m::errc::forbidden)
      added.remedy = service == nullptr ? "agent_token" : "service_token";
    if (rejected.why.reason == m::error_reason::quota_exceeded)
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
  rejection_conditions_ = hold_conditions(std::move(found));
}

// -- reaped instances --------------------------------------------------------------

// A round ahead of the reaping, so that the servers have the report when the outage leaves the
// catalog.
void local_registry_state::report_reaped() {
  constexpr std::size_t reaped_services_max = 50;  // half of a report
  constexpr std::chrono::seconds report_margin{5};
  auto due = state_->to_be_reaped(reap_due_ + report_margin);
  std::erase_if(due, [this](const auto& id) {
    return state_->health_of(*state_->find_service(id)).aggregated_status() == "maintenance";
  });
  std::erase_if(reaped_, [&](const auto& each) {
    const auto& id = each.second.id;
    return each.second.until <= now() ||
           (state_->services().contains(id) && !std::ranges::binary_search(due, id));
  });
  for (const auto& id : due) {
    const auto& service = state_->find_service(id)->service();
    if (reaped_.size() == reaped_services_max && !reaped_.contains(service))
      reaped_.erase(std::ranges::min_element(reaped_, {},
                                             [](const auto& each) { return each.second.until; }));
    auto reaped = reaped_instance(service, id);
    reaped.subject = id;
    reaped.title += ", on {node}";
    reaped_[service] = {id, now() + lost_service_lifetime, hold_conditions({std::move(reaped)})};
  }
}

// Deregistering an instance says that it is gone on purpose. False: it was not reaped.
bool local_registry_state::dismiss_reaped(const m::RequestContext& context, const std::string& id) {
  return std::erase_if(reaped_, [&](const auto& each) {
           return each.second.id == id &&
                  authorize(needs_.access, context, resource::service, each.first, access::write);
         }) > 0;
}

}  // namespace troupe::actors
