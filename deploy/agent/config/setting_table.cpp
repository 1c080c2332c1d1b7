#include "deploy/agent/config/setting_table.hpp"

#include <algorithm>

#include "messages/ensure.hpp"
#include "messages/go_compat/go_duration.hpp"

namespace troupe::agent {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

namespace {

messages::Setting rules_within(const messages::Setting& block, const FieldDescriptor& field) {
  auto rules = block;
  rules.clear_field();
  if (block.has_inherits())
    rules.set_inherits(block.inherits() + "." + field.name());
  const auto& own = field.options().GetExtension(messages::setting);
  rules.MergeFrom(own);
  rules.set_debug(block.debug() == "-" || !own.has_debug() ? "" : block.debug() + own.debug());
  for (const auto& exception : block.field()) {
    if (exception.name() == field.name())
      rules.MergeFrom(exception);
  }
  return rules;
}

void add_setting_rows(const google::protobuf::Descriptor& type, setting_row block,
                      std::vector<setting_row>& rows) {
  for (int i = 0; i < type.field_count(); ++i) {
    const auto& field = *type.field(i);
    setting_row row{block.key + field.name(), block.path, rules_within(block.rules, field), {}};
    row.path.push_back(&field);
    if (block.path.empty())
      block.rules.set_section(row.rules.section());
    const auto* inside =
        (field.is_map() ? field.message_type()->map_value() : &field)->message_type();
    if (inside == nullptr || inside->file() != type.file()) {
      rows.push_back(std::move(row));
    } else {
      row.key += field.is_repeated() ? "[]." : ".";
      add_setting_rows(*inside, std::move(row), rows);
    }
  }
}

template <class Rows>
auto& row_named(Rows& rows, const std::string& key) {
  const auto found = std::ranges::find(rows, key, &setting_row::key);
  messages::ensure(found != rows.end());
  return *found;
}

}  // namespace

const std::vector<setting_row>& setting_table() {
  static const auto table = [] {
    std::vector<setting_row> rows;
    add_setting_rows(*messages::Config::descriptor(), {}, rows);
    for (auto& row : rows) {
      if (!row.rules.has_alias_of())
        continue;
      auto& target = row_named(rows, row.rules.alias_of());
      messages::ensure(target.alias.empty());
      target.alias = row.key;
      row.rules.set_reload(target.rules.reload());
    }
    return rows;
  }();
  return table;
}

const setting_row& setting_named(const std::string& key) {
  return row_named(setting_table(), key);
}

bool setting_row::is_duration() const {
  const auto notation = field().options().GetExtension(messages::notation);
  return notation == messages::DURATION || notation == messages::DURATION_NUMBER;
}

bool setting_row::is_secret() const {
  return field().options().GetExtension(messages::secret) || field().name() == "private_key";
}

std::pair<const Message*, const FieldDescriptor*> setting_row::place_in(
    const messages::Config& config) const {
  const Message* block = &config;
  auto step = path.begin();
  for (; step + 1 != path.end() && !(*step)->is_repeated(); ++step)
    block = &block->GetReflection()->GetMessage(*block, *step);
  return {block, *step};
}

setting_value setting_row::parse(const std::string& text) const {
  switch (field().cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return text == "true";
    case FieldDescriptor::CPPTYPE_STRING:
      return text;
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return std::stod(text);
    default:
      return is_duration() ? messages::parse_go_duration(text)->count()
                           : std::int64_t{std::stol(text)};
  }
}

std::string setting_row::default_text() const {
  if (rules.has_default_text())
    return rules.default_text();
  if (!rules.inherits().empty())
    return "as `" + rules.inherits() + "`";
  if (rules.has_server_default())
    return "`" + rules.default_() + "` on clients, `" + rules.server_default() + "` on servers";
  return {};
}

bool is_given(const Message& block, const FieldDescriptor& field) {
  const auto& reflection = *block.GetReflection();
  return field.is_repeated() ? reflection.FieldSize(block, &field) > 0
                             : reflection.HasField(block, &field);
}

setting_value read_setting(const Message& block, const FieldDescriptor& field) {
  const auto& reflection = *block.GetReflection();
  if (field.is_map()) {
    std::map<std::string, std::string> pairs;
    for (int i = 0; i < reflection.FieldSize(block, &field); ++i) {
      const auto& entry = reflection.GetRepeatedMessage(block, &field, i);
      const auto text = [&](const auto* part) {
        return entry.GetReflection()->GetString(entry, part);
      };
      pairs[text(field.message_type()->map_key())] = text(field.message_type()->map_value());
    }
    return pairs;
  }
  if (field.is_repeated()) {
    std::vector<std::string> items(reflection.FieldSize(block, &field));
    for (int i = 0; auto& item : items)
      item = reflection.GetRepeatedString(block, &field, i++);
    return items;
  }
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return reflection.GetBool(block, &field);
    case FieldDescriptor::CPPTYPE_STRING:
      return reflection.GetString(block, &field);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return reflection.GetDouble(block, &field);
    case FieldDescriptor::CPPTYPE_INT32:
      return std::int64_t{reflection.GetInt32(block, &field)};
    default:
      return reflection.GetInt64(block, &field);
  }
}

}  // namespace troupe::agent
