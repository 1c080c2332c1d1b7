// Decodes the head of a MessagePack value. Inline, because gossip calls it for every field.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::messages {

struct msgpack_token {
  // raw: str and bin. invalid: the first byte 0xc1.
  enum class kind : std::uint8_t {
    nil,
    boolean,
    integer,
    real,
    raw,
    array,
    map,
    extension,
    invalid
  };
  static constexpr std::size_t head_bytes_max = 9;

  kind what = kind::nil;
  bool is_negative = false;  // integer: bits are an int64
  std::uint64_t bits = 0;    // boolean, integer, real (a double): the value; array, map: the count
  std::size_t head_bytes = 1;  // with an extension's type
  std::size_t body_bytes = 0;  // raw, extension

  // The values that follow as its elements, keys included.
  std::uint64_t children() const {
    return what == kind::array ? bits : what == kind::map ? 2 * bits : 0;
  }
};

// A first byte from 0xc0 to 0xdf, which a big-endian value, length or count may follow.
inline std::optional<msgpack_token> read_long_msgpack_token(std::string_view bytes) {
  using enum msgpack_token::kind;
  // clang-format off
  static constexpr struct { msgpack_token::kind what; std::uint8_t width; } forms[] = {
      {nil, 0},       {invalid, 0},   {boolean, 0},   {boolean, 0},    // c0
      {raw, 1},       {raw, 2},       {raw, 4},       {extension, 1},  // c4
      {extension, 2}, {extension, 4}, {real, 4},      {real, 8},       // c8
      {integer, 1},   {integer, 2},   {integer, 4},   {integer, 8},    // cc: unsigned
      {integer, 1},   {integer, 2},   {integer, 4},   {integer, 8},    // d0: signed
      {extension, 0}, {extension, 0}, {extension, 0}, {extension, 0},  // d4: 1 to 16 bytes
      {extension, 0}, {raw, 1},       {raw, 2},       {raw, 4},        // d8
      {array, 2},     {array, 4},     {map, 2},       {map, 4}};       // dc
  // clang-format on
  const auto first = static_cast<std::uint8_t>(bytes[0]);
  const auto [what, width] = forms[first - 0xc0];
  msgpack_token made{.what = what, .head_bytes = width + (what == extension ? 2U : 1U)};
  if (bytes.size() < made.head_bytes)
    return std::nullopt;
  made.is_negative = what == integer && first >= 0xd0 && (bytes[1] & 0x80) != 0;
  std::uint64_t number = made.is_negative ? UINT64_MAX : 0;
  for (std::size_t i = 1; i <= width; ++i)
    number = number << 8U | static_cast<std::uint8_t>(bytes[i]);
  if (what == raw || what == extension)
    made.body_bytes = width > 0 ? number : 1U << (first - 0xd4);
  else if (what == real && width == sizeof(float))
    made.bits = std::bit_cast<std::uint64_t, double>(
        std::bit_cast<float>(static_cast<std::uint32_t>(number)));
  else
    made.bits = what == boolean ? first & 1U : number;
  return made;
}

// Unset if `bytes` ends before the head does.
inline std::optional<msgpack_token> read_msgpack_token(std::string_view bytes) {
  using enum msgpack_token::kind;
  if (bytes.empty())
    return std::nullopt;
  const auto first = static_cast<std::uint8_t>(bytes[0]);
  if (first < 0x80)
    return msgpack_token{.what = integer, .bits = first};
  if (first < 0xa0)
    return msgpack_token{.what = first < 0x90 ? map : array, .bits = first & 0x0fU};
  if (first < 0xc0)
    return msgpack_token{.what = raw, .body_bytes = first & 0x1fU};
  if (first >= 0xe0)
    return msgpack_token{.what = integer, .is_negative = true, .bits = UINT64_MAX << 8U | first};
  return read_long_msgpack_token(bytes);
}

}  // namespace troupe::messages
