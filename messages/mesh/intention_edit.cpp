#include "messages/mesh/intention_edit.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "messages/config_entry/kinds/service_intentions.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/catalog.hpp"
#include "messages/mesh/intention_limits.hpp"
#include "messages/mesh/reasons.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/error_list.hpp"

namespace troupe::messages::intentions {

namespace {

using entry_traits = config_entries::kind_traits<ServiceIntentions>;
using meta_map = google::protobuf::Map<std::string, std::string>;

failure refused_edit(std::string why, error_reason reason = {}) {
  return {errc::failed, std::move(why), reason};
}

std::map<std::string, std::string> sorted_meta(const meta_map& meta) {
  return {meta.begin(), meta.end()};
}

void note_legacy_meta_errors(const meta_map& meta, std::vector<std::string>& errors) {
  if (meta.size() > limits::meta_pairs_max)
    return errors.push_back(
        fmt::format("Meta exceeds maximum element count {}", limits::meta_pairs_max));
  for (const auto& [key, value] : sorted_meta(meta)) {
    if (key.size() > limits::meta_key_bytes_max)
      errors.push_back(fmt::format("Meta key {} exceeds maximum length {}", go_quote(key),
                                   limits::meta_key_bytes_max));
    if (value.size() > limits::meta_value_bytes_max)
      errors.push_back(fmt::format("Meta value for key {} exceeds maximum length {}", go_quote(key),
                                   limits::meta_value_bytes_max));
  }
}

// False: there was nothing to delete.
result<bool> edit_by_name(ServiceIntentions& entry, const IntentionWrite& write) {
  auto& sources = *entry.mutable_sources();
  const auto found = std::find_if(sources.begin(), sources.end(), [&](const auto& each) {
    return each.peer().empty() && each.name() == write.source().name();
  });
  if (write.verb() == IntentionWrite::DELETE_EXACT) {
    if (found == sources.end())
      return false;
    sources.erase(found);
  } else {
    // Such an intention shows its entry's Meta, so a client may send that back.
    const auto& meta = write.source().legacy_meta();
    if (!meta.empty() && sorted_meta(meta) != sorted_meta(entry.meta()))
      return refused_edit(sources.empty() ? "Meta must not be specified"
                                          : "Meta must not be specified, or should be unchanged "
                                            "during an update.");
    auto& source = found == sources.end() ? *sources.Add() : *found;
    source = write.source();
    source.clear_legacy_meta();
  }
  config_entries::drop_legacy_ids(entry);
  return true;
}

result<bool> edit_legacy(ServiceIntentions& entry, const IntentionWrite& write) {
  auto& sources = *entry.mutable_sources();
  if (write.verb() == IntentionWrite::CREATE) {
    if (!sources.empty() && !config_entries::has_legacy_ids(entry))
      return refused_edit(
          "cannot use legacy intention API to edit intentions with a destination of " +
              go_quote(entry.name()) + " after editing them via a service-intentions config entry",
          reasons::intention_not_legacy);
    *sources.Add() = write.source();
    return true;
  }
  const auto found = std::find_if(sources.begin(), sources.end(),
                                  [&](const auto& each) { return each.legacy_id() == write.id(); });
  if (found == sources.end())
    return unknown_id(write);
  if (write.verb() == IntentionWrite::DELETE_BY_ID) {
    sources.erase(found);
    return true;
  }
  if (write.destination() != entry.name())
    return refused_edit(
        "Cannot modify Destination partition/namespace/name for an intention once it exists.");
  const auto created = found->legacy_create_time();
  *found = write.source();
  found->set_legacy_id(write.id());
  found->set_legacy_create_time(created);
  return true;
}

}  // namespace

bool is_by_id(const IntentionWrite& write) {
  return write.verb() == IntentionWrite::UPDATE || write.verb() == IntentionWrite::DELETE_BY_ID;
}

failure unknown_id(const IntentionWrite& write) {
  return refused_edit(fmt::format("Cannot {} non-existent intention: '{}'",
                                  write.verb() == IntentionWrite::UPDATE ? "modify" : "delete",
                                  write.id()));
}

result<void> validate_legacy_write(const IntentionWrite& write) {
  const auto& source = write.source();
  std::vector<std::string> errors;
  for (const auto& [field, name] : {std::pair{"SourceName", &source.name()},
                                    std::pair{"DestinationName", &write.destination()}}) {
    if (name->empty())
      errors.push_back(fmt::format("{} must be set", field));
    else if (*name != "*" && name->find('*') != std::string::npos)
      errors.push_back(
          fmt::format("{}: wildcard character '*' cannot be used with partial values", field));
  }
  if (source.description().size() > limits::meta_value_bytes_max)
    errors.push_back(
        fmt::format("Description exceeds maximum length {}", limits::meta_value_bytes_max));
  note_legacy_meta_errors(source.legacy_meta(), errors);
  if (source.action() != "allow" && source.action() != "deny")
    errors.emplace_back("Action must be set to 'allow' or 'deny'");
  if (!source.permissions().empty())
    errors.emplace_back("Permissions must not be set when using the legacy APIs");
  if (!source.type().empty() && source.type() != "consul")
    errors.emplace_back("SourceType must be set to 'consul'");
  return errors.empty() ? result<void>() : refused_edit(error_list(errors));
}

result<ServiceIntentions> edited(ServiceIntentions entry, const IntentionWrite& write) {
  if (entry.sources().empty()) {
    entry.set_kind(entry_traits::name);
    entry.set_name(write.destination());
  }
  const auto bytes_before = entry.ByteSizeLong();
  const bool is_by_name =
      write.verb() == IntentionWrite::UPSERT || write.verb() == IntentionWrite::DELETE_EXACT;
  const bool is_duplicate = write.verb() == IntentionWrite::CREATE &&
                            std::ranges::any_of(entry.sources(), [&](const auto& each) {
                              return each.peer() == write.source().peer() &&
                                     folded(each.name()) == folded(write.source().name());
                            });
  const auto changed = is_by_name ? edit_by_name(entry, write) : edit_legacy(entry, write);
  if (!changed)
    return changed.error();
  if (!*changed || entry.sources().empty())
    return entry;
  entry_traits::normalize(entry);
  if (auto why = entry_traits::validate(entry); !why.empty())
    return refused_edit(std::move(why),
                        is_duplicate ? reasons::intention_exists : error_reason::none);
  if (entry.ByteSizeLong() > std::max(bytes_before, entry_bytes_max)) {
    limit_reached<"intentions_bytes_max">();
    return refused_edit(fmt::format("the intentions of {} would exceed {} bytes",
                                    go_quote(entry.name()), entry_bytes_max));
  }
  return entry;
}

}  // namespace troupe::messages::intentions
