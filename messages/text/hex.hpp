// Bytes in hexadecimal digits, in lower case.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::messages {

// `between` stands between two bytes.
inline std::string to_hex(std::string_view bytes, std::string_view between = {}) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const char each : bytes) {
    const auto byte = static_cast<unsigned char>(each);
    if (!text.empty())
      text += between;
    text += digits[byte >> 4U];
    text += digits[byte & 0xfU];
  }
  return text;
}

inline std::optional<std::string> from_hex(std::string_view digits) {
  std::string bytes;
  for (; digits.size() >= 2; digits.remove_prefix(2)) {
    unsigned char byte = 0;
    if (std::from_chars(digits.data(), digits.data() + 2, byte, 16).ptr != digits.data() + 2)
      return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return digits.empty() ? std::optional(bytes) : std::nullopt;
}

}  // namespace troupe::messages
