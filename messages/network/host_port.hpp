// An address and a port as one text: "10.0.0.1:8300", "[::1]:8300", "web.example:80".
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::messages {

inline std::string host_port(std::string_view host, std::string_view port) {
  const bool is_v6 = host.find(':') != std::string_view::npos;
  std::string text;
  return text.append(is_v6 ? "[" : "").append(host).append(is_v6 ? "]:" : ":").append(port);
}

inline std::string host_port(std::string_view host, std::uint16_t port) {
  return host_port(host, std::to_string(port));
}

inline std::string_view without_brackets(std::string_view host) {
  return host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

struct host_port_parts {
  std::string_view host;                 // without brackets
  std::optional<std::string_view> port;  // not validated
  bool is_ambiguous = false;             // "::1:80": the host has a colon and no brackets
};

// At the last colon that is not within brackets.
inline host_port_parts cut_port(std::string_view text) {
  const auto at = text.find_last_of(":]");
  if (at == std::string_view::npos || text[at] == ']')
    return {without_brackets(text), std::nullopt};
  const auto host = without_brackets(text.substr(0, at));
  return {host, text.substr(at + 1), host.size() == at && text.find(':') < at};
}

// Decimal, 0 to 65535.
inline std::optional<std::uint16_t> parse_port(std::string_view digits) {
  std::uint16_t port = 0;
  const auto* end = digits.data() + digits.size();
  const auto [stopped, why] = std::from_chars(digits.data(), end, port);
  return why == std::errc() && stopped == end ? std::optional(port) : std::nullopt;
}

// An address to dial: "web", "web:80", "::1", "[::1]" or "[::1]:80". Port 0 is invalid.
inline std::optional<std::pair<std::string_view, std::uint16_t>> split_optional_port(
    std::string_view text, std::uint16_t default_port) {
  auto parts = cut_port(text);
  if (parts.is_ambiguous)
    parts = {text, std::nullopt};
  const auto port = parts.port ? parse_port(*parts.port).value_or(0) : default_port;
  if (parts.host.empty() || parts.host.starts_with('[') || port == 0)
    return std::nullopt;
  return std::pair(parts.host, port);
}

}  // namespace troupe::messages
