#include "deploy/agent/cloud_join/document.hpp"

#include <cmath>
#include <limits>
#include <span>
#include <string_view>

#include <fmt/core.h>
#include <google/protobuf/util/json_util.h>
#include <yaml.h>

namespace troupe::agent::cloud_join {

using google::protobuf::Value;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

// NOLINTBEGIN(cppcoreguidelines-pro-type-union-access): libyaml's nodes are unions
class yaml_converter {
 public:
  explicit yaml_converter(yaml_document_t& from) : from_(&from) {}

  // Aliases are expanded, so both the depth and the size of the result are bounded.
  result<void> convert(int index, Value& to, int depth) {
    constexpr int yaml_depth_max = 32;
    constexpr std::size_t yaml_bytes_max = std::size_t{32} << 20;
    const auto* node = yaml_document_get_node(from_, index);
    bytes_ += sizeof(Value) + scalar(node).size();
    if (depth > yaml_depth_max || bytes_ > yaml_bytes_max)
      return failure{errc::failed, "the YAML document is nested too deeply or too large"};
    if (node == nullptr)
      return {};
    if (node->type == YAML_MAPPING_NODE)
      return convert_mapping(*node, to, depth);
    if (node->type == YAML_SEQUENCE_NODE)
      return convert_sequence(*node, to, depth);
    const auto text = scalar(node);
    if (node->data.scalar.style != YAML_PLAIN_SCALAR_STYLE ||
        (!text.empty() && text != "null" && text != "~"))
      to.set_string_value(std::string(text));
    return {};
  }

 private:
  static std::string_view scalar(const yaml_node_t* node) {
    if (node == nullptr || node->type != YAML_SCALAR_NODE)
      return {};
    return {reinterpret_cast<const char*>(node->data.scalar.value), node->data.scalar.length};
  }

  result<void> convert_sequence(const yaml_node_t& node, Value& to, int depth) {
    const auto& items = node.data.sequence.items;
    for (const int item : std::span(items.start, items.top)) {
      if (auto done = convert(item, *to.mutable_list_value()->add_values(), depth + 1); !done)
        return done;
    }
    return {};
  }

  result<void> convert_mapping(const yaml_node_t& node, Value& to, int depth) {
    auto& fields = *to.mutable_struct_value()->mutable_fields();
    const auto& pairs = node.data.mapping.pairs;
    for (const auto& pair : std::span(pairs.start, pairs.top)) {
      const std::string name(scalar(yaml_document_get_node(from_, pair.key)));
      if (name == "<<")
        return failure{errc::failed, "YAML merge keys (<<) are not supported"};
      bytes_ += name.size();
      if (auto done = convert(pair.value, fields[name], depth + 1); !done)
        return done;
    }
    return {};
  }

  yaml_document_t* from_;
  std::size_t bytes_ = 0;
};
// NOLINTEND(cppcoreguidelines-pro-type-union-access)

}  // namespace

result<document> document::from_json(const std::string& text) {
  auto root = std::make_shared<Value>();
  if (!google::protobuf::util::JsonStringToMessage(text, root.get()).ok() ||
      !root->has_struct_value())
    return failure{errc::failed, "not a JSON object"};
  return document(std::move(root));
}

result<document> document::from_yaml(const std::string& text) {
  yaml_parser_t parser{};
  if (yaml_parser_initialize(&parser) == 0)
    return failure{errc::failed, "cannot create a YAML parser"};
  const std::unique_ptr<yaml_parser_t, decltype(&yaml_parser_delete)> parser_owner(
      &parser, &yaml_parser_delete);
  yaml_parser_set_input_string(&parser, reinterpret_cast<const unsigned char*>(text.data()),
                               text.size());
  yaml_document_t loaded{};
  if (yaml_parser_load(&parser, &loaded) == 0)
    return failure{errc::failed,
                   fmt::format("invalid YAML at line {}: {}", parser.problem_mark.line + 1,
                               parser.problem == nullptr ? "out of memory" : parser.problem)};
  const std::unique_ptr<yaml_document_t, decltype(&yaml_document_delete)> document_owner(
      &loaded, &yaml_document_delete);
  auto root = std::make_shared<Value>();
  if (auto done = yaml_converter(loaded).convert(1, *root, 0); !done)
    return done.error();
  return document(std::move(root));
}

document document::operator[](const std::string& name) const {
  if (!value_)
    return {};
  const auto& fields = value_->struct_value().fields();
  const auto found = fields.find(name);
  return found == fields.end() ? document() : document({value_, &found->second});
}

bool document::is_set() const {
  return value_ && value_->kind_case() != Value::KIND_NOT_SET && !value_->has_null_value();
}

std::string document::text() const {
  return value_ ? value_->string_value() : std::string();
}

std::int32_t document::number() const {
  const double value = value_ ? value_->number_value() : 0;
  return std::abs(value) <= std::numeric_limits<std::int32_t>::max()
             ? static_cast<std::int32_t>(value)
             : 0;
}

std::vector<document> document::items() const {
  std::vector<document> all;
  if (!value_)
    return all;
  for (const auto& each : value_->list_value().values())
    all.push_back(document({value_, &each}));
  for (const auto& each : value_->struct_value().fields())
    all.push_back(document({value_, &each.second}));
  return all;
}

}  // namespace troupe::agent::cloud_join
