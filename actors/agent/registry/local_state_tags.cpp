// Tags that follow a check: set_tags.
#include <algorithm>
#include <utility>

#include "actors/agent/registry/local_state.hpp"
#include "messages/catalog/owned_tags.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors {

// A managed sidecar also follows its service's checks, because mesh subsets select by its tags.
std::vector<const local_state::check_entry*> local_state::tag_checks_of(
    const std::string& id) const {
  std::vector<const check_entry*> found;
  for (const auto& owner : std::set{id, persisted_with(id).service.id()}) {
    for (const auto& check_id : checks_of(owner)) {
      if (const auto& check = checks_.at(check_id); check.sets_tags())
        found.push_back(&check);
    }
  }
  return found;
}

// A tag that a check names is that check's alone. Otherwise a client that reads a primary and
// registers it again would make the tag permanent.
void local_state::apply_tag_checks(const std::string& id) {
  auto& entry = services_.at(id);
  auto& tags = *entry.service.mutable_tags();
  if (auto registered = std::exchange(entry.registered_tags, std::nullopt))
    tags = *std::move(registered);
  const auto checks = tag_checks_of(id);
  entry.owned_tags.clear();
  if (checks.empty())
    return;
  std::set<std::string> managed;
  for (const auto* check : checks) {
    for (const auto& tag : check->definition.set_tags())
      managed.insert(messages::folded(tag));
  }
  entry.registered_tags = tags;
  entry.owned_tags.assign(managed.begin(), managed.end());
  const auto is_managed = [&](const auto& tag) { return managed.contains(messages::folded(tag)); };
  tags.erase(std::remove_if(tags.begin(), tags.end(), is_managed), tags.end());
  for (const auto* check : checks) {
    for (const auto& tag : check->definition.set_tags()) {
      if (check->tag_status == "passing" && managed.erase(messages::folded(tag)) != 0)
        *tags.Add() = tag;
    }
  }
}

messages::NodeService local_state::catalog_service(const std::string& id) const {
  const auto& entry = services_.at(id);
  auto row = entry.service;
  messages::set_owned_tags(entry.owned_tags, row);
  return row;
}

void local_state::refresh_tags(const std::string& service_id) {
  for (const auto& id : {service_id, sidecar_id_of(service_id)}) {
    const auto found = services_.find(id);
    if (found == services_.end())
      continue;
    const auto before = found->second.service.tags();
    const auto owned = found->second.owned_tags;
    apply_tag_checks(id);
    if (std::ranges::equal(before, found->second.service.tags()) &&
        owned == found->second.owned_tags)
      continue;
    change(id, found->second);
    show_service(id);
  }
}

}  // namespace troupe::actors
