#include "messages/jwt/json.hpp"

#include <algorithm>
#include <charconv>

#include "messages/jwt/libjose.hpp"
#include "messages/limits.hpp"

namespace troupe::messages::jwt {

namespace {

// False if it is nested too deeply.
bool convert(json_t* from, hcl::value& to, std::size_t depth) {
  if (depth > limits::json_depth_max)
    return false;
  if (json_is_object(from)) {
    to.is = hcl::kind::object;
    for (auto* at = json_object_iter(from); at != nullptr; at = json_object_iter_next(from, at)) {
      auto& member = to.members.emplace_back();
      member.name = json_object_iter_key(at);
      if (!convert(json_object_iter_value(at), member.what, depth + 1))
        return false;
    }
  } else if (json_is_array(from)) {
    to.is = hcl::kind::list;
    for (std::size_t i = 0; i < json_array_size(from); ++i) {
      if (!convert(json_array_get(from, i), to.items.emplace_back(), depth + 1))
        return false;
    }
  } else if (json_is_string(from)) {
    to.is = hcl::kind::text;
    to.text.assign(json_string_value(from), json_string_length(from));
  } else if (json_is_number(from)) {
    to.is = json_is_integer(from) ? hcl::kind::integer : hcl::kind::number;
    to.integer = json_integer_value(from);
    to.number = json_number_value(from);
  } else if (json_is_boolean(from)) {
    to.is = hcl::kind::boolean;
    to.boolean = json_is_true(from);
  }
  return true;
}

const hcl::value* child(const hcl::value& parent, std::string_view name) {
  for (const auto& member : parent.members) {
    if (member.name == name)
      return &member.what;
  }
  std::size_t index = 0;
  std::from_chars(name.data(), name.data() + name.size(), index);
  return index < parent.items.size() && std::to_string(index) == name ? &parent.items[index]
                                                                      : nullptr;
}

std::string unescaped(std::string_view segment) {
  std::string name;
  for (std::size_t i = 0; i < segment.size(); ++i) {
    if (segment[i] == '~' && i + 1 < segment.size())
      name += segment[++i] == '1' ? '/' : '~';
    else
      name += segment[i];
  }
  return name;
}

}  // namespace

result<hcl::value> parse_object(std::string_view text) {
  json_error_t error{};
  owned<json_t> json(json_loadb(text.data(), text.size(), JSON_REJECT_DUPLICATES, &error));
  // One integer beyond 64 bits should not make the other members unreadable.
  if (!json && json_error_code(&error) == json_error_numeric_overflow)
    json.reset(json_loadb(text.data(), text.size(),
                          JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, &error));
  hcl::value object;
  if (!json_is_object(json.get()))
    return failure{errc::failed, "not a JSON object with unique keys"};
  if (!convert(json.get(), object, 0))
    return failure{errc::failed, "nested too deeply"};
  return object;
}

const hcl::value* find(const hcl::value& root, std::string_view path) {
  const auto* at = path.starts_with('/') ? &root : child(root, path);
  while (at != nullptr && path.starts_with('/')) {
    const auto end = std::min(path.find('/', 1), path.size());
    at = child(*at, unescaped(path.substr(1, end - 1)));
    path.remove_prefix(end);
  }
  return at == nullptr || at->is == hcl::kind::null ? nullptr : at;
}

std::string text_at(const hcl::value& root, std::string_view path) {
  const auto* found = find(root, path);
  return found == nullptr ? std::string() : found->text;
}

bool is_valid_path(std::string_view path) {
  if (!path.starts_with('/'))
    return !path.empty();
  for (auto at = path.find('~'); at != std::string_view::npos; at = path.find('~', at + 1)) {
    if (path.substr(at, 2) != "~0" && path.substr(at, 2) != "~1")
      return false;
  }
  return true;
}

}  // namespace troupe::messages::jwt
