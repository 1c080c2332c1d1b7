#include "deploy/agent/config/agent_effects.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "deploy/agent/config/setting_table.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// Nothing is asked for: false, 0, -1, "" or an empty list, and true of what only turns something
// off.
bool asks_for_nothing(const Message& message, const FieldDescriptor& field) {
  const auto& reflection = *message.GetReflection();
  if (field.is_repeated())
    return reflection.FieldSize(message, &field) == 0;
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return reflection.GetBool(message, &field) == field.name().starts_with("disable_");
    case FieldDescriptor::CPPTYPE_STRING:
      return reflection.GetString(message, &field).empty();
    case FieldDescriptor::CPPTYPE_INT64:
      return reflection.GetInt64(message, &field) == 0;
    case FieldDescriptor::CPPTYPE_INT32:
      return reflection.GetInt32(message, &field) <= 0;  // a port of -1 is closed
    default:
      return false;
  }
}

// A config entry that restricts access in a way that this version cannot enforce: every entry of
// the kind, or those that set the key.
struct protective_entry {
  std::string_view kind;
  std::string_view key;  // lowercase, without underscores
};

constexpr auto protective_entries = std::to_array<protective_entry>({
    {"control-plane-request-limit", ""},
    {"service-defaults", "ratelimits"},
});

bool is_entry_of(const google::protobuf::Struct& entry, const protective_entry& wanted) {
  bool has_kind = false;
  bool has_key = wanted.key.empty();
  for (const auto& [name, value] : entry.fields()) {
    auto key = messages::folded(name);
    std::erase(key, '_');
    has_kind = has_kind || (key == "kind" && messages::folded(value.string_value()) == wanted.kind);
    has_key = has_key || key == wanted.key;
  }
  return has_kind && has_key;
}

// Starting with only a warning would allow what the operator has denied.
messages::result<void> refuse_protective_entries(const messages::ConfigEntriesConfig& entries) {
  for (int i = 0; i < entries.bootstrap_size(); ++i) {
    for (const auto& each : protective_entries) {
      if (is_entry_of(entries.bootstrap(i), each))
        return messages::failure{messages::errc::bad_request,
                                 "config_entries.bootstrap[" + std::to_string(i) +
                                     "]: this version cannot enforce this " +
                                     std::string(each.kind) +
                                     " entry. Remove it to run without its restrictions"};
    }
  }
  return {};
}

}  // namespace

messages::result<std::vector<std::string>> effects_of(const messages::Config& given) {
  if (const auto safe = refuse_protective_entries(given.config_entries()); !safe)
    return safe.error();
  std::vector<std::string> warnings;
  for (const auto& row : setting_table()) {
    const auto [block, field] = row.place_in(given);
    if (row.rules.effect() == messages::Setting::NO_EFFECT && is_given(*block, *field) &&
        !asks_for_nothing(*block, *field))
      warnings.push_back(row.key.substr(0, row.key.find('[')) + ": has no effect in this version");
  }
  warnings.erase(std::unique(warnings.begin(), warnings.end()), warnings.end());
  return warnings;
}

}  // namespace troupe::agent
