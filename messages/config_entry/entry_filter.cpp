#include "messages/config_entry/entry_filter.hpp"

#include <utility>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/kinds.hpp"

namespace troupe::messages::config_entries {

result<entry_filter> entry_filter::compile(std::string_view kind, std::string_view text) {
  if (text.empty())
    return entry_filter({});
  if (kind.empty())
    return failure{errc::bad_request, "a filter needs a kind: /v1/config/KIND?filter="};
  // A kind that is not stored has no entries to match.
  const auto* stored = find_kind(kind);
  auto by = filter::expression::compile(
      text, stored != nullptr ? *stored->field->message_type() : *ServiceResolver::descriptor());
  if (!by)
    return by.error();
  return entry_filter(*std::move(by));
}

bool entry_filter::matches(const ConfigEntry& entry) const {
  bool is_match = false;
  with_definition(entry, [&](const auto& definition) { is_match = by_.matches(definition); });
  return is_match;
}

}  // namespace troupe::messages::config_entries
