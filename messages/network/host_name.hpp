// The syntax of host names. Each rule is a function, because some settings apply only one.
#pragma once

#include <algorithm>
#include <string_view>

#include "messages/text/ascii.hpp"

namespace troupe::messages {

// Underscores are not valid in host names, but common in private networks.
inline bool has_host_characters(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return is_alphanumeric(c) || c == '-' || c == '_' || c == '.';
  });
}

inline bool all_labels(std::string_view name, bool (*is_valid)(std::string_view)) {
  for (auto dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.')) {
    if (!is_valid(name.substr(0, dot)))
      return false;
    name.remove_prefix(dot + 1);
  }
  return is_valid(name);
}

// RFC 1035, 2.3.4. A trailing dot is allowed.
inline bool has_dns_lengths(std::string_view name) {
  name.remove_suffix(name.ends_with('.') ? 1 : 0);
  return name.size() <= 253 && all_labels(name, [](std::string_view label) {
           return !label.empty() && label.size() <= 63;
         });
}

inline bool is_host_name(std::string_view name) {
  return has_host_characters(name) && has_dns_lengths(name);
}

}  // namespace troupe::messages
