#include "gateway/grpc/wire.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>

#include <fmt/format.h>

#include "gateway/grpc/limits.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::gateway::grpc {

namespace {

void fill_up_to(std::size_t size, std::string& to, std::string_view& input) {
  const auto part = input.substr(0, size - to.size());
  to.append(part);
  input.remove_prefix(part.size());
}

}  // namespace

bool is_grpc_content_type(std::string_view value) {
  const auto type = value.substr(0, value.find(';'));
  return type == "application/grpc" || type == "application/grpc+proto";
}

std::optional<std::chrono::nanoseconds> parse_timeout(std::string_view value) {
  using namespace std::chrono_literals;
  constexpr std::size_t digits_max = 8;
  if (value.size() < 2 || value.size() > digits_max + 1)
    return std::nullopt;
  std::uint32_t count = 0;
  const auto* const unit_at = &value.back();
  if (std::from_chars(value.data(), unit_at, count).ptr != unit_at)
    return std::nullopt;
  constexpr std::pair<char, std::chrono::nanoseconds> units[] = {
      {'H', 1h}, {'M', 1min}, {'S', 1s}, {'m', 1ms}, {'u', 1us}, {'n', 1ns}};
  constexpr std::chrono::nanoseconds longest = 100'000h;  // 99999999H would overflow
  for (const auto& [letter, unit] : units) {
    if (letter == *unit_at)
      return unit * std::min<std::int64_t>(count, longest / unit);
  }
  return std::nullopt;
}

std::string encode_status_message(std::string_view text) {
  constexpr std::size_t shown_bytes = 2048;
  text = text.substr(0, shown_bytes);
  std::string encoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    // HTTP/2 forbids a space at either end of a value.
    const bool is_outer_space = byte == ' ' && (i == 0 || i + 1 == text.size());
    if (byte < ' ' || byte > '~' || byte == '%' || is_outer_space)
      encoded += fmt::format("%{:02X}", byte);
    else
      encoded += text[i];
  }
  return encoded;
}

std::string message_prefix(std::size_t message_bytes) {
  std::string prefix(1, '\0');
  for (const unsigned shift : {24U, 16U, 8U, 0U})
    prefix += static_cast<char>((message_bytes >> shift) & 0xFFU);
  return prefix;
}

message_reader::step message_reader::read(std::string_view& input) {
  fill_up_to(message_prefix_bytes, prefix_, input);
  if (prefix_.size() < message_prefix_bytes)
    return {};
  if (prefix_[0] != 0)
    return {{}, status{status_code::unimplemented, "compressed messages are not supported"}};
  std::size_t size = 0;
  for (const char byte : std::string_view(prefix_).substr(1))
    size = (size << 8U) | static_cast<unsigned char>(byte);
  if (size > limits::grpc_message_bytes_max) {
    messages::limit_reached<"grpc_message_bytes_max">();
    return {{},
            status{status_code::resource_exhausted,
                   fmt::format("received message larger than max ({} vs. {})", size,
                               limits::grpc_message_bytes_max)}};
  }
  fill_up_to(size, body_, input);
  if (body_.size() < size)
    return {};
  prefix_.clear();
  return {std::exchange(body_, {}), {}};
}

}  // namespace troupe::gateway::grpc
