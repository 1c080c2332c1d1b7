#include "gateway/dns/endpoint.hpp"

#include "gateway/dns/names.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::gateway::dns {

std::string endpoint::text() const {
  return messages::host_port(address_text(address), port);
}

messages::result<endpoint> parse_endpoint(std::string_view text) {
  if (const auto place = messages::split_optional_port(text, endpoint().port)) {
    if (const auto address = parse_address(place->first))
      return endpoint{*address, place->second};
  }
  return messages::failure{
      messages::errc::bad_request,
      "\"" + std::string(text) + "\" is not an IP address with an optional port"};
}

}  // namespace troupe::gateway::dns
