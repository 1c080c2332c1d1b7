// UTF-8, one character at a time, with Go's idea of what is valid (no surrogates, nothing overlong,
// nothing above U+10FFFF).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::messages {

struct utf8_character {
  std::uint32_t code = 0;
  std::size_t length_bytes = 0;  // 0: not valid here; one byte is to be skipped
};

// The character at the front of a text that is not empty.
constexpr utf8_character first_utf8_character(std::string_view text) {
  const auto byte = [&](std::size_t i) {
    return static_cast<std::uint32_t>(static_cast<unsigned char>(text[i]));
  };
  const auto continues = [&](std::size_t i) { return i < text.size() && (byte(i) & 0xc0) == 0x80; };
  const auto lead = byte(0);
  if (lead < 0x80)
    return {lead, 1};
  if (lead >= 0xc2 && lead < 0xe0 && continues(1))
    return {(lead & 0x1f) << 6 | (byte(1) & 0x3f), 2};
  if (lead >= 0xe0 && lead < 0xf0 && continues(1) && continues(2)) {
    const auto code = (lead & 0x0f) << 12 | (byte(1) & 0x3f) << 6 | (byte(2) & 0x3f);
    if (code >= 0x800 && (code < 0xd800 || code > 0xdfff))
      return {code, 3};
  }
  if (lead >= 0xf0 && lead < 0xf5 && continues(1) && continues(2) && continues(3)) {
    const auto code =
        (lead & 0x07) << 18 | (byte(1) & 0x3f) << 12 | (byte(2) & 0x3f) << 6 | (byte(3) & 0x3f);
    if (code >= 0x10000 && code <= 0x10ffff)
      return {code, 4};
  }
  return {};
}

constexpr std::uint32_t replacement_character = 0xfffd;

// `code` is a valid character.
inline void append_utf8(std::string& out, std::uint32_t code) {
  const auto add = [&](std::uint32_t byte) { out += static_cast<char>(byte); };
  if (code < 0x80) {
    add(code);
  } else if (code < 0x800) {
    add(0xc0 | code >> 6);
    add(0x80 | (code & 0x3f));
  } else if (code < 0x10000) {
    add(0xe0 | code >> 12);
    add(0x80 | (code >> 6 & 0x3f));
    add(0x80 | (code & 0x3f));
  } else {
    add(0xf0 | code >> 18);
    add(0x80 | (code >> 12 & 0x3f));
    add(0x80 | (code >> 6 & 0x3f));
    add(0x80 | (code & 0x3f));
  }
}

// Offset of the first byte that is not UTF-8; text.size() if all is well.
std::size_t utf8_valid_until(std::string_view text);
bool is_utf8(std::string_view text);

// With U+FFFD in place of each byte that is not UTF-8.
std::string to_valid_utf8(std::string_view text);

// As much of the text's front as fits, cut between two characters.
std::string_view utf8_front(std::string_view text, std::size_t bytes_max);

}  // namespace troupe::messages
