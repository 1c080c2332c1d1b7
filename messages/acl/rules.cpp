#include "messages/acl/rules.hpp"

#include <array>

#include "messages/go_compat/go_quote.hpp"

namespace troupe::messages::acl {

namespace {

struct language {
  std::string_view name;
  bool has_names;
};

// In the order of `resource`.
constexpr std::array<language, resource_count> words = {{{"acl", false},
                                                         {"agent", true},
                                                         {"event", true},
                                                         {"identity", true},
                                                         {"key", true},
                                                         {"keyring", false},
                                                         {"mesh", false},
                                                         {"node", true},
                                                         {"operator", false},
                                                         {"peering", false},
                                                         {"query", true},
                                                         {"service", true},
                                                         {"session", true},
                                                         {"intention", true}}};
constexpr std::array<std::string_view, 4> levels = {"deny", "read", "list", "write"};

}  // namespace

std::string_view name_of(resource of) {
  return words[static_cast<std::size_t>(of)].name;
}

std::string_view name_of(access level) {
  return levels[static_cast<std::size_t>(level)];
}

std::optional<resource> find_resource(std::string_view name) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i].name == name)
      return static_cast<resource>(i);
  }
  return std::nullopt;
}

std::optional<access> find_access(std::string_view name) {
  for (std::size_t i = 0; i < levels.size(); ++i) {
    if (levels[i] == name)
      return static_cast<access>(i);
  }
  return std::nullopt;
}

bool has_names(resource of) {
  return words[static_cast<std::size_t>(of)].has_names;
}

std::string to_text(const rule& one) {
  const std::string level = go_quote(name_of(one.allowed));
  const bool is_intention = one.of == resource::intention;
  std::string text(name_of(is_intention ? resource::service : one.of));
  if (!has_names(one.of))
    return text + " = " + level;
  if (one.for_prefix)
    text += "_prefix";
  // In HCL, "${" starts an interpolation, which runs past the closing quote and hides escapes.
  auto name = go_quote(one.name);
  for (auto at = name.find("${"); at != std::string::npos; at = name.find("${", at))
    name.replace(at, 1, "\\u0024");
  return text + " " + name + (is_intention ? " { intentions = " : " { policy = ") + level + " }";
}

}  // namespace troupe::messages::acl
