#include "messages/filter/expression.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "messages/filter/bind.hpp"
#include "messages/filter/go_regexp.hpp"
#include "messages/filter/interruption.hpp"
#include "messages/filter/node.hpp"
#include "messages/filter/syntax.hpp"

namespace troupe::messages::filter {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::MapValueConstRef;
using google::protobuf::Message;

// -- what a path ends at ------------------------------------------------------

bool text_answers(const match& what, const std::string& text) {
  switch (what.asks) {
    case question::equal:
      return text == std::get<std::string>(what.value);
    case question::contains:
      return text.find(std::get<std::string>(what.value)) != std::string::npos;
    case question::matches:
      return !interruption::stops_this_thread() && matches_anywhere(*what.pattern, text);
    case question::empty:
      break;
  }
  return false;
}

// Fields and the values of maps are read alike but for the names of the methods.
bool field_answers(const match& what, const Message& message, const step& leaf) {
  const auto& field = *leaf.field;
  const auto& reflection = leaf.reader.reflection();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return text_answers(what, leaf.reader.text(message));
    case FieldDescriptor::CPPTYPE_INT32:
      return reflection.GetInt32(message, &field) == std::get<std::int64_t>(what.value);
    case FieldDescriptor::CPPTYPE_INT64:
      return reflection.GetInt64(message, &field) == std::get<std::int64_t>(what.value);
    case FieldDescriptor::CPPTYPE_UINT32:
      return reflection.GetUInt32(message, &field) == std::get<std::uint64_t>(what.value);
    case FieldDescriptor::CPPTYPE_UINT64:
      return reflection.GetUInt64(message, &field) == std::get<std::uint64_t>(what.value);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return std::equal_to<>{}(reflection.GetDouble(message, &field), std::get<double>(what.value));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return std::equal_to<>{}(static_cast<double>(reflection.GetFloat(message, &field)),
                               std::get<double>(what.value));
    case FieldDescriptor::CPPTYPE_BOOL:
      return reflection.GetBool(message, &field) == std::get<bool>(what.value);
    case FieldDescriptor::CPPTYPE_ENUM:
    case FieldDescriptor::CPPTYPE_MESSAGE:
      break;
  }
  return false;
}

bool map_value_answers(const match& what, const FieldDescriptor& map,
                       const MapValueConstRef& value) {
  switch (map.message_type()->map_value()->cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return value.GetInt32Value() == std::get<std::int64_t>(what.value);
    case FieldDescriptor::CPPTYPE_INT64:
      return value.GetInt64Value() == std::get<std::int64_t>(what.value);
    case FieldDescriptor::CPPTYPE_UINT32:
      return value.GetUInt32Value() == std::get<std::uint64_t>(what.value);
    case FieldDescriptor::CPPTYPE_UINT64:
      return value.GetUInt64Value() == std::get<std::uint64_t>(what.value);
    case FieldDescriptor::CPPTYPE_BOOL:
      return value.GetBoolValue() == std::get<bool>(what.value);
    default:
      return false;
  }
}

bool element_answers(const match& what, const Message& message, const step& leaf, int i) {
  const auto& field = *leaf.field;
  const auto& reflection = leaf.reader.reflection();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING: {
      std::string scratch;
      return reflection.GetRepeatedStringReference(message, &field, i, &scratch) ==
             std::get<std::string>(what.value);
    }
    case FieldDescriptor::CPPTYPE_INT32:
      return reflection.GetRepeatedInt32(message, &field, i) == std::get<std::int64_t>(what.value);
    case FieldDescriptor::CPPTYPE_INT64:
      return reflection.GetRepeatedInt64(message, &field, i) == std::get<std::int64_t>(what.value);
    case FieldDescriptor::CPPTYPE_UINT32:
      return reflection.GetRepeatedUInt32(message, &field, i) ==
             std::get<std::uint64_t>(what.value);
    case FieldDescriptor::CPPTYPE_UINT64:
      return reflection.GetRepeatedUInt64(message, &field, i) ==
             std::get<std::uint64_t>(what.value);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return std::equal_to<>{}(reflection.GetRepeatedDouble(message, &field, i),
                               std::get<double>(what.value));
    default:
      return false;
  }
}

bool leaf_answers(const match& what, const Message& message, const step& leaf) {
  if (!leaf.field->is_repeated())
    return field_answers(what, message, leaf);
  const int size = leaf.reader.size(message);
  if (what.asks == question::empty)
    return size == 0;
  if (what.key) {
    MapValueConstRef ignored;
    return leaf.reader.find(message, *what.key, ignored);
  }
  for (int i = 0; i < size; ++i) {
    if (element_answers(what, message, leaf, i))
      return true;
  }
  return false;
}

// -- the path ------------------------------------------------------------------

bool holds(const match& what, std::size_t depth, const Message& message);

// Nothing is not equal to anything, nor in it, and as empty as can be. That it matches every
// pattern, and fails to match it too, is what Consul 1.22.7 answers.
bool holds_without_key(const match& what) {
  if (what.asks == question::matches)
    return true;
  return what.asks == question::empty ? !what.negated : what.negated;
}

bool holds_behind_key(const match& what, std::size_t depth, const Message& message) {
  const auto& part = what.path[depth];
  if (part.reader.is_text_map()) {
    const auto& texts = part.reader.texts_by_key(message);
    const auto found = texts.find(part.key->GetStringValue());
    return found == texts.end() ? holds_without_key(what)
                                : text_answers(what, found->second) != what.negated;
  }
  MapValueConstRef value;
  if (!part.reader.find(message, *part.key, value))
    return holds_without_key(what);
  if (depth + 1 == what.path.size())
    return map_value_answers(what, *part.field, value) != what.negated;
  return holds(what, depth + 1, value.GetMessageValue());
}

bool holds(const match& what, std::size_t depth, const Message& message) {
  const auto& part = what.path[depth];
  if (part.key)
    return holds_behind_key(what, depth, message);
  if (depth + 1 == what.path.size())
    return leaf_answers(what, message, part) != what.negated;
  const auto& reflection = part.reader.reflection();
  if (!part.field->is_repeated())
    return holds(what, depth + 1, part.reader.child(message));
  const int size = reflection.FieldSize(message, part.field);
  for (int i = 0; i < size; ++i) {
    if (holds(what, depth + 1, reflection.GetRepeatedMessage(message, part.field, i)))
      return true;
  }
  return false;
}

bool holds(const node& what, const Message& message) {
  const auto child_holds = [&](const node& child) { return holds(child, message); };
  switch (what.kind) {
    case syntax_kind::all_of:
      return std::all_of(what.children.begin(), what.children.end(), child_holds);
    case syntax_kind::any_of:
      return std::any_of(what.children.begin(), what.children.end(), child_holds);
    case syntax_kind::negation:
      return !holds(what.children.front(), message);
    case syntax_kind::match:
      return holds(what.what, 0, message);
  }
  return false;
}

// In comparisons, of which about 16 take as long as reading a row.
std::size_t work_of(const node& tree) {
  // Beyond it a single long value may take milliseconds.
  constexpr std::size_t cheap_pattern_max = 256;
  constexpr std::size_t unbounded = std::size_t{1} << 20;
  constexpr std::size_t work_an_instruction = 16;  // where RE2's DFA gives up
  std::size_t work = 1;
  for (const auto& child : tree.children)
    work += work_of(child);
  if (tree.what.pattern) {
    const auto size = program_size(*tree.what.pattern);
    work += size > cheap_pattern_max ? unbounded : size * work_an_instruction;
  }
  return work;
}

failure explained(const failure& why) {
  return {errc::failed, "Failed to create boolean expression evaluator: " + why.detail};
}

}  // namespace

result<expression> expression::compile(std::string_view text,
                                       const google::protobuf::Descriptor& root) {
  expression out;
  if (text.empty())
    return out;
  const auto tree = parse(text);
  if (!tree)
    return explained(tree.error());
  auto bound = bind(*tree, root);
  if (!bound)
    return explained(bound.error());
  out.root_ = std::make_shared<const node>(*std::move(bound));
  constexpr std::size_t comparisons_a_row = 16;
  out.cost_ = 1 + work_of(*out.root_) / comparisons_a_row;
  return out;
}

bool expression::matches(const Message& message) const {
  return root_ == nullptr || (!interruption::stops_this_thread() && holds(*root_, message));
}

}  // namespace troupe::messages::filter
