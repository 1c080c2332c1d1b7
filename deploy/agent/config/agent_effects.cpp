#include "deploy/agent/config/agent_effects.hpp"

#include <array>
#include <string_view>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using messages::Effect;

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

class walk {
 public:
  void through(const Message& message, const std::string& path, Effect inherited) {
    std::vector<const FieldDescriptor*> given;
    message.GetReflection()->ListFields(message, &given);
    for (const auto* field : given) {
      const auto key = path.empty() ? field->name() : path + "." + field->name();
      const auto effect = effect_of(*field, key, inherited);
      if (is_block(*field))
        through(message.GetReflection()->GetMessage(message, field), key, effect);
      else
        judge(message, *field, effect, key);
    }
  }

  std::vector<std::string> warnings;

 private:
  // A block of this file, whose keys have effects of their own.
  static bool is_block(const FieldDescriptor& field) {
    return !field.is_repeated() && field.message_type() != nullptr &&
           field.message_type()->file() == messages::Config::descriptor()->file();
  }

  void judge(const Message& message, const FieldDescriptor& field, Effect effect,
             const std::string& key) {
    if (asks_for_nothing(message, field))
      return;
    if (effect == messages::NO_EFFECT)
      warnings.push_back(key + ": has no effect in this version");
  }
};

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

Effect effect_of(const FieldDescriptor& field, const std::string& key, Effect inherited) {
  // These blocks share their fields with tls.internal_rpc, but only accept connections.
  if ((key.starts_with("tls.https.") || key.starts_with("tls.dns.") ||
       key.starts_with("tls.grpc.")) &&
      (field.name() == "verify_outgoing" || field.name() == "verify_server_hostname"))
    return field.name() == "verify_outgoing" ? messages::IGNORED : messages::NO_EFFECT;
  if (field.name() == "use_auto_cert" && !key.starts_with("tls.grpc."))
    return messages::NO_EFFECT;
  const auto& options = field.options();
  return options.HasExtension(messages::effect) ? options.GetExtension(messages::effect)
                                                : inherited;
}

messages::result<std::vector<std::string>> effects_of(const messages::Config& given) {
  if (const auto safe = refuse_protective_entries(given.config_entries()); !safe)
    return safe.error();
  walk done;
  done.through(given, "", messages::USED);
  return std::move(done.warnings);
}

}  // namespace troupe::agent
