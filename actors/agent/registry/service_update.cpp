#include "actors/agent/registry/service_update.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "actors/agent/registry/service_validation.hpp"
#include "messages/catalog/tag_limit.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors {

namespace {

messages::failure invalid_update(const std::string& why) {
  return {messages::errc::bad_request, "Invalid update: " + why};
}

void add_and_remove(tag_list& tags, const tag_list& added, const tag_list& removed) {
  const std::set<std::string_view> unwanted(removed.begin(), removed.end());
  std::set<std::string_view> present(tags.begin(), tags.end());
  tag_list result;
  for (const auto& tag : tags) {
    if (!unwanted.contains(tag))
      *result.Add() = tag;
  }
  for (const auto& tag : added) {
    if (present.insert(tag).second)
      *result.Add() = tag;
  }
  tags = std::move(result);
}

bool has_same_meta(const messages::NodeService& a, const messages::NodeService& b) {
  return a.meta().size() == b.meta().size() &&
         std::all_of(a.meta().begin(), a.meta().end(), [&b](const auto& pair) {
           const auto found = b.meta().find(pair.first);
           return found != b.meta().end() && found->second == pair.second;
         });
}

}  // namespace

messages::result<void> validate_update(const messages::ServiceUpdate& update) {
  if (update.ByteSizeLong() == 0)
    return invalid_update("set ReplaceTags, AddTags, RemoveTags, SetMeta or RemoveMeta");
  if (update.has_replace_tags() && (!update.add_tags().empty() || !update.remove_tags().empty()))
    return invalid_update("ReplaceTags cannot be combined with AddTags or RemoveTags");
  for (const auto* tags : {&update.add_tags(), &update.replace_tags().tags()}) {
    if (std::any_of(tags->begin(), tags->end(), [](const auto& tag) { return tag.empty(); }))
      return invalid_update("a tag in AddTags or ReplaceTags cannot be empty");
  }
  const std::set<std::string_view> added(update.add_tags().begin(), update.add_tags().end());
  for (const auto& tag : update.remove_tags()) {
    if (added.contains(tag))
      return invalid_update(messages::go_quote(tag) + " is in both AddTags and RemoveTags");
  }
  for (const auto& key : update.remove_meta()) {
    if (update.set_meta().contains(key))
      return invalid_update(messages::go_quote(key) + " is in both SetMeta and RemoveMeta");
  }
  return {};
}

void update_tags(const messages::ServiceUpdate& update, tag_list& tags) {
  if (update.has_replace_tags())
    tags = update.replace_tags().tags();
  add_and_remove(tags, update.add_tags(), update.remove_tags());
}

messages::result<messages::NodeService> updated_service(messages::NodeService service,
                                                        const messages::ServiceUpdate& update) {
  update_tags(update, *service.mutable_tags());
  for (const auto& key : update.remove_meta())
    service.mutable_meta()->erase(key);
  for (const auto& [key, value] : update.set_meta())
    (*service.mutable_meta())[key] = value;
  if (auto valid = validate_service_meta(service.meta()); !valid)
    return messages::failure{messages::errc::bad_request,
                             "Invalid Service Meta: " + valid.error().detail};
  if (auto fits = messages::check_tag_count(service); !fits)
    return fits.error();
  if (auto fits = validate_catalog_size("Service", service.id(), service.ByteSizeLong()); !fits)
    return fits.error();
  return service;
}

messages::ServiceUpdate inherited_update(messages::ServiceUpdate update,
                                         const messages::NodeService& service,
                                         const messages::NodeService& sidecar) {
  if (!std::equal(service.tags().begin(), service.tags().end(), sidecar.tags().begin(),
                  sidecar.tags().end())) {
    update.clear_replace_tags();
    update.clear_add_tags();
    update.clear_remove_tags();
  }
  if (!has_same_meta(service, sidecar)) {
    update.clear_set_meta();
    update.clear_remove_meta();
  }
  return update;
}

void append_tag_changes(messages::ServiceUpdate& earlier, const messages::ServiceUpdate& later) {
  if (later.has_replace_tags()) {
    earlier.Clear();
    *earlier.mutable_replace_tags() = later.replace_tags();
  }
  add_and_remove(*earlier.mutable_add_tags(), later.add_tags(), later.remove_tags());
  add_and_remove(*earlier.mutable_remove_tags(), later.remove_tags(), later.add_tags());
}

}  // namespace troupe::actors
