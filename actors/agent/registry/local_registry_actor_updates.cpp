// Changes the tags and metadata of a service in place. Its checks are not touched.
#include <algorithm>
#include <utility>

#include "actors/agent/registry/local_registry_actor_state.hpp"
#include "actors/agent/registry/service_update.hpp"
#include "actors/authorization/authorize_writes.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors {

caf::result<m::Done> local_registry_state::on_update_service(const m::RequestContext& context,
                                                             const std::string& id,
                                                             const m::ServiceUpdate& update) {
  auto allowed = check_write_allowed(context, id);
  if (allowed)
    allowed = refuse_owned_tags(id, update);
  if (!allowed)
    return to_caf(allowed.error());
  auto ids = apply_update(context, id, update);
  if (!ids)
    return to_caf(ids.error());
  return changed_by_request(*std::move(ids));
}

m::result<std::set<std::string>> local_registry_state::apply_update(
    const m::RequestContext& context, const std::string& id, const m::ServiceUpdate& update) {
  const auto who = find_caller(context);
  if (!who)
    return who.error();
  if (auto valid = validate_update(update); !valid)
    return valid.error();
  std::map<std::string, m::ServiceUpdate> updates{{id, update}};
  const auto* sidecar = state_->find_sidecar(id);
  if (sidecar != nullptr && sidecar->origin == definition_origin::api) {
    auto inherited = inherited_update(update, *state_->find_service(id), sidecar->service);
    if (inherited.ByteSizeLong() != 0)
      updates.emplace(sidecar->service.id(), std::move(inherited));
  }
  registry_files::services_by_id results;
  for (const auto& [each, change] : updates) {
    auto result = plan_update(**who, each, change);
    if (!result)
      return result.error();
    results.emplace(each, *std::move(result));
  }
  if (auto kept = files_.keep_updated(*state_, id, results); !kept)
    return kept.error();
  std::set<std::string> ids;
  for (const auto& [each, service] : results) {
    state_->update_service(service, updates.at(each));
    // Otherwise tags that this agent has not adopted yet would be overwritten.
    if (service.enable_tag_override())
      core_->compare_before_sending();
    ids.insert(each);
  }
  answer_waiters();
  return ids;
}

m::result<m::NodeService> local_registry_state::plan_update(const caller& who,
                                                            const std::string& id,
                                                            const m::ServiceUpdate& update) const {
  const auto& entry = state_->services().at(id);
  if (auto allowed = authorize_service_write(who, entry.service); !allowed)
    return allowed.error();
  // The next reload or restart would silently undo the change.
  if (entry.origin == definition_origin::configuration ||
      state_->persisted_with(id).origin == definition_origin::configuration)
    return m::failure{m::errc::conflict,
                      "Service " + m::go_quote(id) +
                          " is defined in a configuration file: edit the file and reload the "
                          "agent, or register the service through the API"};
  return updated_service(state_->registered_service(id), update);
}

}  // namespace troupe::actors
