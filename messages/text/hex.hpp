// Bytes in hexadecimal digits, in lower case.
#pragma once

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

}  // namespace troupe::messages
