#include "actors/net/host_name.hpp"

#include <algorithm>

#include "messages/network/host_name.hpp"
#include "messages/network/host_port.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::net {

namespace {

bool is_host_label(std::string_view label) {
  return messages::has_host_characters(label) && label.front() != '-';
}

}  // namespace

bool dns_name_matches(std::string_view san, std::string_view host) {
  if (host.empty() || host == ".")
    return false;
  if (messages::folded(san) == messages::folded(host))
    return true;
  if (host.ends_with('.'))
    host.remove_suffix(1);
  if (!messages::all_labels(host, is_host_label))
    return false;
  if (san.starts_with("*.")) {
    san.remove_prefix(1);
    host.remove_prefix(std::min(host.find('.'), host.size()));
  }
  return messages::folded(san) == messages::folded(host);
}

std::optional<std::string> ip_address_bytes(std::string_view host) {
  const auto bytes = messages::parse_ip(messages::without_brackets(host));
  return bytes.empty() ? std::nullopt : std::optional<std::string>(messages::unmapped_ip(bytes));
}

bool ip_address_matches(std::string_view san, std::string_view host) {
  return ip_address_bytes(host) == messages::unmapped_ip(san);
}

}  // namespace troupe::actors::net
