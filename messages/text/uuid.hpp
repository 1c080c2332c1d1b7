// UUIDs as text: ids of nodes, sessions and prepared queries.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "messages/text/ascii.hpp"

namespace troupe::messages {

inline constexpr std::size_t uuid_characters = 36;

constexpr bool is_uuid(std::string_view text) {
  if (text.size() != uuid_characters)
    return false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const bool is_hex = is_digit(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
    const bool is_dash_due = at == 8 || at == 13 || at == 18 || at == 23;
    if (is_dash_due ? c != '-' : !is_hex)
      return false;
  }
  return true;
}

// Generated ids are stored in lower case. Other text stays as it is, since errors quote it.
inline std::string canonical_uuid(std::string_view text) {
  return is_uuid(text) ? folded(text) : std::string(text);
}

}  // namespace troupe::messages
