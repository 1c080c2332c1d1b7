#include "gateway/cli/json_text.hpp"

#include <map>

#include <fmt/format.h>

#include "actors/system/text_file.hpp"
#include "messages/error_reason.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

std::string text_at(const json::object& object, std::string_view name) {
  const json::value* found = object.if_contains({name.data(), name.size()});
  if (found == nullptr || !found->is_string())
    return {};
  return {found->as_string().data(), found->as_string().size()};
}

std::string number_at(const json::object& object, std::string_view name) {
  const json::value* found = object.if_contains({name.data(), name.size()});
  return found == nullptr || !found->is_number() ? "0" : json::serialize(*found);
}

json::object object_at(const json::object& object, std::string_view name) {
  const json::value* found = object.if_contains({name.data(), name.size()});
  return found == nullptr || !found->is_object() ? json::object{} : found->as_object();
}

bool bool_at(const json::object& object, std::string_view name) {
  const json::value* found = object.if_contains({name.data(), name.size()});
  return found != nullptr && found->is_bool() && found->as_bool();
}

std::vector<json::object> objects_in(const json::object& object, std::string_view name) {
  std::vector<json::object> all;
  const json::value* found = object.if_contains({name.data(), name.size()});
  if (found == nullptr || !found->is_array())
    return all;
  for (const auto& each : found->as_array()) {
    if (each.is_object())
      all.push_back(each.as_object());
  }
  return all;
}

std::vector<std::string> strings_in(const json::object& object, std::string_view name) {
  std::vector<std::string> all;
  const json::value* found = object.if_contains({name.data(), name.size()});
  if (found == nullptr || !found->is_array())
    return all;
  for (const auto& each : found->as_array()) {
    if (each.is_string())
      all.emplace_back(each.as_string());
  }
  return all;
}

std::string pairs_of(const json::object& object) {
  std::map<std::string, std::string> sorted;
  for (const auto& pair : object)
    sorted[std::string(pair.key())] = text_at(object, {pair.key().data(), pair.key().size()});
  std::string out;
  for (const auto& [name, value] : sorted)
    out += (out.empty() ? "" : ",") + name + "=" + value;
  return out;
}

std::string indented_json(std::string_view json, std::string_view by) {
  std::string out;
  int depth = 0;
  const auto begin_line = [&] {
    out += '\n';
    for (int level = 0; level < depth; ++level)
      out += by;
  };
  bool is_text = false;
  for (std::size_t i = 0; i < json.size(); ++i) {
    const char each = json[i];
    const bool is_blank = each == ' ' || each == '\t' || each == '\r' || each == '\n';
    if (is_text) {
      out += each;
      if (each == '\\' && i + 1 < json.size())
        out += json[++i];
      is_text = each != '"';
      continue;
    }
    if (is_blank)
      continue;
    const bool opened = !out.empty() && (out.back() == '{' || out.back() == '[');
    const bool closes = each == '}' || each == ']';
    if (closes)
      --depth;
    if (opened != closes)
      begin_line();
    out += each;
    if (each == '{' || each == '[')
      ++depth;
    else if (each == ',')
      begin_line();
    else if (each == ':')
      out += ' ';
    is_text = each == '"';
  }
  return out;
}

messages::result<std::string> data_argument(const std::string& argument, const terminal& with) {
  if (argument == "-")
    return with.read_input();
  if (!argument.starts_with('@'))
    return argument;
  auto bytes = actors::read_file(argument.substr(1));
  if (!bytes)
    return with_detail(bytes.error(), "Failed to read file: " + bytes.error().detail);
  return bytes;
}

messages::result<std::string> text_argument(const std::string& argument, const terminal& with) {
  auto bytes = data_argument(argument, with);
  if (!bytes)
    return bytes;
  return actors::decode_text(argument.starts_with('@') ? argument.substr(1) : "input",
                             *std::move(bytes));
}

int failed_request(const terminal& with, std::string_view doing, const messages::failure& why) {
  with.err(fmt::format("{}: {}\n", doing, why.detail));
  return 1;
}

int wrong_usage(const terminal& with, const std::string& why) {
  with.err("Error! " + why + "\n");
  return 1;
}

}  // namespace troupe::gateway::cli
