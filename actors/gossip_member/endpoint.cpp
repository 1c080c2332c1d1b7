#include "actors/gossip_member/endpoint.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "messages/network/host_port.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::actors::gossip {

ip_address ip_address::from_bytes(std::string_view bytes) {
  ip_address made;
  bytes = messages::unmapped_ip(bytes);
  if (bytes.size() != 4 && bytes.size() != 16)
    return made;
  std::copy(bytes.begin(), bytes.end(), made.bytes_.begin());
  made.length_ = static_cast<std::uint8_t>(bytes.size());
  return made;
}

messages::result<ip_address> ip_address::parse(std::string_view text) {
  if (const auto bytes = messages::parse_ip(text); !bytes.empty())
    return from_bytes(bytes);
  return messages::failure{messages::errc::bad_request,
                           fmt::format("\"{}\" is not an IP address", text)};
}

std::string ip_address::text() const {
  return messages::ip_text(bytes());
}

std::string endpoint::text() const {
  return messages::host_port(address.text(), port);
}

}  // namespace troupe::actors::gossip
