#include "deploy/agent/config/settings_report.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/descriptor.h>

#include "deploy/agent/config/effective_settings.hpp"
#include "messages/json/json_writer.hpp"

namespace troupe::agent {

namespace {

using google::protobuf::FieldDescriptor;

const char* setting_type(const setting_row& row) {
  const auto& field = row.field();
  if (field.is_map())
    return "map";
  if (field.message_type() != nullptr)
    return field.is_repeated() ? "list of blocks" : "block";
  if (field.is_repeated())
    return "list of strings";
  if (row.is_duration())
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
  void operator()(const std::string& value) const { out.text(value); }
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
};

// With a row for each key of the blocks whose type is not in config.proto.
std::vector<setting_row> reported_rows() {
  std::vector<setting_row> rows;
  for (const auto& row : setting_table()) {
    const bool is_ca = row.key == "connect.ca_config";
    if (!is_ca)
      rows.push_back(row);
    for (const auto& rules : row.rules.field()) {
      const auto& type = *(is_ca ? messages::CaSettings::descriptor() : row.field().message_type());
      const auto* field = type.FindFieldByName(rules.name());
      if (is_ca && field == nullptr)  // cluster_id is a UUID too
        field = &setting_named("node_id").field();
      rows.push_back({row.key + (is_ca ? "." : "[].") + rules.name(), {field}, rules, {}});
      rows.back().rules.set_reload(row.rules.reload());
      rows.back().rules.set_section(row.rules.section());
    }
  }
  return rows;
}

void write_declaration(const setting_row& row, messages::json_writer& out) {
  const auto& rules = row.rules;
  const bool is_used = rules.effect() == messages::Setting::USED;
  out.key("Secret").boolean(row.is_secret());
  out.key("Reloadable").boolean(is_used && rules.reload());
  out.key("Effect").text(is_used                                        ? "used"
                         : rules.effect() == messages::Setting::IGNORED ? "ignored"
                                                                        : "none");
  for (const auto& [name, text] :
       {std::pair("Description", rules.about()), std::pair("Section", rules.section()),
        std::pair("Default", row.default_text()), std::pair("AliasOf", rules.alias_of()),
        std::pair("Min", rules.min()), std::pair("Max", rules.max())}) {
    if (!text.empty())
      out.key(name).text(text);
  }
}

}  // namespace

std::string settings_report(const agent_config& config) {
  std::string text;
  messages::json_writer out(text, true);
  out.begin_object();
  const auto values = effective_settings(config);
  for (const auto& row : reported_rows()) {
    out.key(row.key).begin_object().key("Type").text(setting_type(row)).key("Value");
    const auto found = values.find(row.key);
    if (found == values.end())
      out.null();
    else if (row.rules.member() == messages::Setting::WORDS)
      out.text(
          fmt::format("{}", fmt::join(std::get<std::vector<std::string>>(found->second), " ")));
    else
      std::visit(setting_writer{out}, found->second);
    write_declaration(row, out);
    out.end_object();
  }
  out.end_object();
  return text + "\n";
}

}  // namespace troupe::agent
