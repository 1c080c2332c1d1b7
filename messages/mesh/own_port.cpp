#include "messages/mesh/own_port.hpp"

#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages {

namespace {

bool is_wildcard_address(const std::string& host) {
  const auto bytes = ip_address_bytes(host);
  return !bytes.empty() && bytes.find_first_not_of('\0') == std::string::npos;
}

// Equal for all spellings of an address. A connection to a wildcard goes to localhost.
std::string dialed_host_key(const std::string& host) {
  const auto bytes = ip_address_bytes(host);
  if (host.empty() || folded(host) == "localhost" || is_wildcard_address(host) ||
      bytes == ip_address_bytes("::1"))
    return ip_address_bytes("127.0.0.1");
  return bytes.empty() ? folded(host) : bytes;
}

bool binds_local_service(const NodeService& sidecar, const Upstream& upstream) {
  const auto& proxy = sidecar.proxy();
  // Socket paths do not collide by accident: one that is named twice makes a relay.
  if (!proxy.local_service_socket_path().empty())
    return false;
  if (upstream.local_bind_port() == 0 || upstream.local_bind_port() != proxy.local_service_port())
    return false;
  const auto target = dialed_host_key(proxy.local_service_address());
  if (!is_wildcard_address(upstream.local_bind_address()))
    return target == dialed_host_key(upstream.local_bind_address());
  return (target.size() == 4 && target.front() == 127) ||
         target == dialed_host_key(sidecar.address());
}

}  // namespace

std::string own_port_refusal(const NodeService& sidecar, const Upstream& upstream) {
  return binds_local_service(sidecar, upstream)
             ? "it binds the address of the local service, whose callers would reach the upstream"
             : "";
}

}  // namespace troupe::messages
