#include "messages/text/utf8.hpp"

#include <cstdint>
#include <cstring>

namespace troupe::messages {

std::size_t utf8_valid_until(std::string_view text) {
  std::size_t at = 0;
  while (at < text.size()) {
    const auto next = first_utf8_character(text.substr(at));
    if (next.length_bytes == 0)
      break;
    at += next.length_bytes;
  }
  return at;
}

bool is_utf8(std::string_view text) {
  // Most texts are ASCII: those need no look at their characters.
  constexpr std::uint64_t beyond_ascii = 0x8080808080808080;
  for (std::uint64_t eight = 0; text.size() >= sizeof eight; text.remove_prefix(sizeof eight)) {
    std::memcpy(&eight, text.data(), sizeof eight);
    if ((eight & beyond_ascii) != 0)
      break;
  }
  return utf8_valid_until(text) == text.size();
}

std::string to_valid_utf8(std::string_view text) {
  if (is_utf8(text))
    return std::string(text);
  std::string valid;
  while (!text.empty()) {
    const auto sound = utf8_valid_until(text);
    valid.append(text.substr(0, sound));
    text.remove_prefix(sound);
    if (text.empty())
      break;
    append_utf8(valid, replacement_character);
    text.remove_prefix(1);
  }
  return valid;
}

std::string_view utf8_front(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max)
    return text;
  // The last character that begins within the limit may end behind it.
  constexpr std::size_t longest_bytes = 4;
  for (std::size_t back = 1; back <= std::min(longest_bytes - 1, bytes_max); ++back) {
    const auto begin = bytes_max - back;
    if (const auto length = first_utf8_character(text.substr(begin)).length_bytes; length > 0)
      return text.substr(0, length > back ? begin : bytes_max);
  }
  return text.substr(0, bytes_max);
}

}  // namespace troupe::messages
