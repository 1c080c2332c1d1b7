// Quoting for commands that sh, zsh or fish will read.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

inline std::string shell_word(std::string_view text) {
  const auto is_plain = [](char c) {
    return messages::is_alphanumeric(c) || c == '-' || c == '_' || c == '.';
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain))
    return std::string(text);
  std::string word = "'";
  // fish reads a backslash as an escape even between single quotes.
  for (const char c : text)
    word += c == '\'' || c == '\\' ? std::string{'\'', '\\', c, '\''} : std::string(1, c);
  return word + "'";
}

}  // namespace troupe::gateway::cli
