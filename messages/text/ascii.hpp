// Letters as every format has them, whatever the locale.
#pragma once

#include <string>
#include <string_view>

namespace troupe::messages {

constexpr bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

constexpr bool is_alphanumeric(char c) {
  return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

constexpr char folded_letter(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

// In lower case, as names are compared where their case does not count.
inline std::string folded(std::string_view name) {
  std::string lower(name);
  for (char& letter : lower)
    letter = folded_letter(letter);
  return lower;
}

}  // namespace troupe::messages
