#include "actors/mesh_proxy/identity_core.hpp"

#include <charconv>

#include "messages/text/ascii.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

bool skip_prefix(std::string_view& rest, std::string_view prefix) {
  const bool has_it = rest.starts_with(prefix);
  if (has_it)
    rest.remove_prefix(prefix.size());
  return has_it;
}

std::string_view take_segment(std::string_view& rest) {
  const auto segment = rest.substr(0, rest.find('/'));
  rest.remove_prefix(segment.size());
  return segment;
}

// Empty if it is malformed.
std::string unescaped_segment(std::string_view segment) {
  std::string text;
  while (!segment.empty()) {
    auto byte = static_cast<unsigned char>(segment.front());
    segment.remove_prefix(1);
    if (byte == '%') {
      if (segment.size() < 2 ||
          std::from_chars(segment.data(), segment.data() + 2, byte, 16).ptr != segment.data() + 2)
        return {};
      segment.remove_prefix(2);
    }
    if (byte < ' ' || byte == 0x7f)
      return {};
    text += static_cast<char>(byte);
  }
  return text;
}

}  // namespace

bool service_identity::is_in(std::string_view domain) const {
  return trust_domain == messages::folded(domain);
}

std::optional<service_identity> parse_service_identity(std::string_view uri) {
  if (uri.find_first_of("?#") != std::string_view::npos || !skip_prefix(uri, "spiffe://"))
    return std::nullopt;
  service_identity made;
  made.trust_domain = messages::folded(take_segment(uri));
  skip_prefix(uri, "/ap/default");
  if (!skip_prefix(uri, "/ns/default/dc/"))
    return std::nullopt;
  made.datacenter = unescaped_segment(take_segment(uri));
  if (!skip_prefix(uri, "/svc/"))
    return std::nullopt;
  made.service = unescaped_segment(take_segment(uri));
  if (!uri.empty() || made.trust_domain.empty() || made.datacenter.empty() || made.service.empty())
    return std::nullopt;
  return made;
}

}  // namespace troupe::actors::mesh_proxy
