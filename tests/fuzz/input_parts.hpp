// Divides a fuzzer's input into selectors, parts and messages.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/stubs/logging.h>
#include <google/protobuf/text_format.h>

namespace troupe::tests::fuzz {

inline std::string_view take_bytes(std::string_view& input, std::size_t count) {
  const auto taken = input.substr(0, count);
  input.remove_prefix(taken.size());
  return taken;
}

// Zero at the end.
inline unsigned char take_byte(std::string_view& input) {
  return input.empty() ? 0 : take_bytes(input, 1).front();
}

// Up to the next line "--". Unlike a length prefix, a separator survives an insertion.
inline std::string_view take_part(std::string_view& input) {
  constexpr std::string_view separator = "\n--\n";
  const auto part = take_bytes(input, input.find(separator));
  take_bytes(input, separator.size());
  return part;
}

// Each piece has its own allocation, so that ASan reports a read past it or a view that is kept.
void feed_in_pieces(std::string_view input, std::size_t size, auto feed) {
  while (!input.empty()) {
    const auto piece = take_bytes(input, size);
    const std::vector<char> copy(piece.begin(), piece.end());
    feed(std::string_view(copy.data(), copy.size()));
  }
}

inline std::string with_length(std::size_t width, std::string_view content) {
  std::string bytes;
  while (width-- > 0)
    bytes.push_back(static_cast<char>(content.size() >> (8 * width)));
  return bytes.append(content);
}

// Serializes a part in Protobuf's text format, which has no nested lengths for a mutation to break.
// Any other part is returned unchanged.
template <class Message>
std::string wire_bytes(std::string_view part) {
  google::protobuf::TextFormat::Parser parser;
  parser.SetRecursionLimit(32);
  Message message;
  const std::string text(part);
  return parser.ParseFromString(text, &message) ? message.SerializeAsString() : text;
}

inline bool has_control_bytes(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char byte) { return byte < ' ' || byte == 0x7f; });
}

}  // namespace troupe::tests::fuzz
