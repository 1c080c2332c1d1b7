#include "messages/config_entry/entry_rules.hpp"

#include <utility>

#include <fmt/format.h>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/kinds.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/catalog.hpp"

namespace troupe::messages::config_entries {

namespace {

std::string vet_meta(const google::protobuf::Map<std::string, std::string>& meta) {
  if (meta.size() > limits::meta_pairs_max) {
    limit_reached<"meta_pairs_max">();
    return fmt::format("Meta exceeds maximum element count {}", limits::meta_pairs_max);
  }
  for (const auto& [key, value] : meta) {
    if (key.size() > limits::meta_key_bytes_max) {
      limit_reached<"meta_key_bytes_max">();
      return fmt::format("Meta key {} exceeds maximum length {}", go_quote(key),
                         limits::meta_key_bytes_max);
    }
    if (value.size() > limits::meta_value_bytes_max) {
      limit_reached<"meta_value_bytes_max">();
      return fmt::format("Meta value for key {} exceeds maximum length {}", go_quote(key),
                         limits::meta_value_bytes_max);
    }
  }
  return {};
}

}  // namespace

result<void> check(const ConfigEntry& entry) {
  const auto* kind = find_kind(entry);
  if (kind == nullptr)
    return failure{errc::failed, "the config entry has no kind"};
  // The row's key and permission follow the text, its contents the definition.
  if (kind_of(entry) != kind->name)
    return failure{errc::failed, "Kind must be " + go_quote(kind->name)};
  auto why = kind->validate(entry);
  if (why.empty())
    with_definition(entry, [&](const auto& definition) { why = vet_meta(definition.meta()); });
  return why.empty() ? result<void>() : failure{errc::failed, std::move(why)};
}

}  // namespace troupe::messages::config_entries
