#include "actors/authorization/spiffe_id.hpp"

#include <charconv>

#include "actors/system/http_text.hpp"

namespace troupe::actors {

namespace {

// Empty if it is malformed.
std::string unescaped_spiffe_segment(std::string_view segment) {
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

// Takes `label` and the segment behind it off the front of `rest`.
bool take_spiffe_segment(std::string_view& rest, std::string_view label, std::string& value) {
  if (!rest.starts_with(label))
    return false;
  rest.remove_prefix(label.size());
  const auto segment = rest.substr(0, rest.find('/'));
  rest.remove_prefix(segment.size());
  value = unescaped_spiffe_segment(segment);
  return !value.empty();
}

}  // namespace

std::string format_service_spiffe_id(std::string_view trust_domain, std::string_view datacenter,
                                     std::string_view service) {
  return "spiffe://" + std::string(trust_domain) + "/ns/default/dc/" + percent_encoded(datacenter) +
         "/svc/" + percent_encoded(service);
}

std::optional<service_spiffe_id> parse_service_spiffe_id(std::string_view uri) {
  constexpr std::string_view scheme = "spiffe://";
  // With a query or fragment, "web?x" would escape a deny for "web".
  if (!uri.starts_with(scheme) || uri.find_first_of("?#") != std::string_view::npos)
    return std::nullopt;
  uri.remove_prefix(scheme.size());
  service_spiffe_id id;
  id.trust_domain = uri.substr(0, uri.find('/'));
  uri.remove_prefix(id.trust_domain.size());
  if (uri.starts_with("/ap/") && !take_spiffe_segment(uri, "/ap/", id.partition))
    return std::nullopt;
  if (!take_spiffe_segment(uri, "/ns/", id.name_space) ||
      !take_spiffe_segment(uri, "/dc/", id.datacenter) ||
      !take_spiffe_segment(uri, "/svc/", id.service) || !uri.empty())
    return std::nullopt;
  return id;
}

}  // namespace troupe::actors
