#include "actors/net/host_name.hpp"

#include <algorithm>
#include <cstddef>

#include <arpa/inet.h>

#include "messages/text/ascii.hpp"

namespace troupe::actors::net {

namespace {

constexpr std::string_view ipv4_mapped_prefix("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
constexpr std::size_t ipv4_bytes = 4;

// Underscores are not valid in host names, but common in private networks.
bool is_host_label(std::string_view label) {
  return !label.empty() && label.front() != '-' && std::ranges::all_of(label, [](char c) {
    return messages::is_alphanumeric(c) || c == '-' || c == '_';
  });
}

bool is_host_name(std::string_view name) {
  for (auto dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.')) {
    if (!is_host_label(name.substr(0, dot)))
      return false;
    name.remove_prefix(dot + 1);
  }
  return is_host_label(name);
}

}  // namespace

bool dns_name_matches(std::string_view san, std::string_view host) {
  if (host.empty() || host == ".")
    return false;
  if (messages::folded(san) == messages::folded(host))
    return true;
  if (host.ends_with('.'))
    host.remove_suffix(1);
  if (!is_host_name(host))
    return false;
  if (san.starts_with("*.")) {
    san.remove_prefix(1);
    host.remove_prefix(std::min(host.find('.'), host.size()));
  }
  return messages::folded(san) == messages::folded(host);
}

std::optional<std::string> ip_address_bytes(std::string_view host) {
  if (host.starts_with('[') && host.ends_with(']'))
    host = host.substr(1, host.size() - 2);
  const std::string text(host);
  auto bytes = std::string(ipv4_mapped_prefix).append(ipv4_bytes, '\0');
  if (inet_pton(AF_INET, text.c_str(), &bytes[ipv4_mapped_prefix.size()]) == 1 ||
      inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1)
    return bytes;
  return std::nullopt;
}

bool ip_address_matches(std::string_view san, std::string_view host) {
  return ip_address_bytes(host) ==
         std::string(san.size() == ipv4_bytes ? ipv4_mapped_prefix : "").append(san);
}

}  // namespace troupe::actors::net
