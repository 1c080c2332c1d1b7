// What the catalog does not show: rejected updates, and instances that were reaped.
#include "actors/acl/requests.hpp"
#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"

namespace troupe::actors {

// -- rejected updates --------------------------------------------------------------

// It is part of the round, so that it cannot overtake a later update.
void local_registry_state::mark_failed_as_node(const sync_step& denied) {
  auto proposal = as_this_node<m::Propose>();
  auto& request = *proposal.mutable_command()->mutable_register_();
  request = failed_checks_of(*state_, settings_.node.node(), denied);
  std::vector<std::string> ids;
  for (const auto& check : request.checks())
    ids.push_back(check.check_id());
  if (ids.empty() || seen_.name_is_taken())
    return;
  rounds_.add_request();
  // The state machine refuses it only if the catalog lacks the instance.
  self_
      ->request(node_.waiting_router, node_.timeout_after_hold(catalog_margin), std::move(proposal))
      .then([this](const m::CommandResult&) { steps_ended(); },
            [this, ids](const caf::error&) {
              for (const auto& id : ids)
                rejections_.note_hidden_failure(id);
              steps_ended();
            });
}

// So that an operator learns of an ended token before the instance fails or restarts. The write
// that follows decides.
void local_registry_state::check_service_tokens() {
  constexpr std::size_t tokens_per_round = 16;
  if (!node_.access || !node_.access->enabled())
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
    self_->request(node_.waiting_router, node_.timeout_after_hold(catalog_margin), std::move(query))
        .then(
            [this, resend](const m::AclRights& rights) {
              if (!rights.known() ||
                  (rights.expiration_time() != 0 && rights.expiration_time() < node_.unix_now_ns()))
                resend();
            },
            [resend](const caf::error& why) {
              if (from_caf(why).code == m::errc::forbidden)
                resend();
            });
  }
}

// -- reaped instances --------------------------------------------------------------

bool local_registry_state::dismiss_reaped(const m::RequestContext& context, const std::string& id) {
  return reaper_->dismiss(id, [&](const std::string& service) {
    return authorize(node_.access, context, resource::service, service, access::write).has_value();
  });
}

}  // namespace troupe::actors
