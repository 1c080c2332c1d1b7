#include "deploy/agent/config/settings_report.hpp"

#include <google/protobuf/descriptor.h>

#include "deploy/agent/config/agent_changes.hpp"
#include "deploy/agent/config/agent_effects.hpp"
#include "deploy/agent/config/effective_settings.hpp"
#include "messages/json/json_writer.hpp"

namespace troupe::agent {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

const char* setting_type(const FieldDescriptor& field) {
  if (field.is_map())
    return "map";
  if (field.message_type() != nullptr)
    return field.is_repeated() ? "list of blocks" : "block";
  if (field.is_repeated())
    return "list of strings";
  const auto notation = field.options().GetExtension(messages::notation);
  if (notation == messages::DURATION || notation == messages::DURATION_NUMBER)
    return "duration";
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return "bool";
    case FieldDescriptor::CPPTYPE_STRING:
      return "string";
    case FieldDescriptor::CPPTYPE_DOUBLE:
    case FieldDescriptor::CPPTYPE_FLOAT:
      return "number";
    default:
      return "integer";
  }
}

struct setting_writer {
  void operator()(bool value) const { out.boolean(value); }
  void operator()(std::int64_t value) const { out.number(value); }
  void operator()(double value) const { out.number(value); }
  void operator()(const std::string& value) const {
    out.text(is_secret && !value.empty() ? "hidden" : value);
  }
  void operator()(const std::vector<std::string>& values) const {
    out.begin_array();
    for (const auto& each : values)
      out.text(each);
    out.end_array();
  }
  void operator()(const std::map<std::string, std::string>& values) const {
    out.begin_object();
    for (const auto& [name, each] : values)
      out.key(name).text(each);
    out.end_object();
  }

  messages::json_writer& out;
  bool is_secret;
};

class settings_walk {
 public:
  settings_walk(const agent_config& config, messages::json_writer& out)
      : values_(effective_settings(config)), out_(&out) {}

  void block(const Descriptor& type, const std::string& path, messages::Effect inherited) {
    for (int i = 0; i < type.field_count(); ++i) {
      const auto& field = *type.field(i);
      const auto key = path + field.name();
      const auto effect = effect_of(field, key, inherited);
      const auto* inside =
          field.is_map() ? field.message_type()->map_value()->message_type() : field.message_type();
      if (inside != nullptr && inside->file() == messages::Config::descriptor()->file()) {
        block(*inside, key + (field.is_repeated() ? "[]." : "."), effect);
      } else if (key == "connect.ca_config") {
        setting(key + ".cluster_id", "string", false, effect);
        block(*messages::CaSettings::descriptor(), key + ".", effect);
      } else if (key != "connect.ca_config.test_state") {
        const bool is_secret = field.options().GetExtension(messages::secret) ||
                               key == "connect.ca_config.private_key";
        setting(key, setting_type(field), is_secret, effect);
        if (key == "services" || key == "checks")
          definition(*inside, key + "[].");
      }
    }
  }

 private:
  void definition(const Descriptor& type, const std::string& path) {
    for (int i = 0; i < type.field_count(); ++i) {
      const auto& field = *type.field(i);
      setting(path + field.name(), setting_type(field),
              field.options().GetExtension(messages::secret), messages::USED);
    }
  }

  void setting(const std::string& key, const char* type, bool is_secret, messages::Effect effect) {
    auto& out = *out_;
    out.key(key).begin_object().key("Type").text(type).key("Value");
    if (const auto found = values_.find(key); found != values_.end())
      std::visit(setting_writer{out, is_secret}, found->second);
    else
      out.null();
    out.key("Secret").boolean(is_secret);
    out.key("Reloadable").boolean(effect == messages::USED && is_reloadable(key));
    out.key("Effect").text(effect == messages::USED      ? "used"
                           : effect == messages::IGNORED ? "ignored"
                                                         : "none");
    out.end_object();
  }

  std::map<std::string, setting_value> values_;
  messages::json_writer* out_;
};

}  // namespace

std::string settings_report(const agent_config& config) {
  std::string text;
  messages::json_writer out(text, true);
  out.begin_object();
  settings_walk(config, out).block(*messages::Config::descriptor(), "", messages::USED);
  out.end_object();
  return text + "\n";
}

}  // namespace troupe::agent
