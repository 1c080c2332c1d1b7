#include "actors/net/connected_socket.hpp"

#include <cstring>
#include <utility>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "messages/network/host_port.hpp"

namespace troupe::actors::net {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

peer_identity identity_at(const tcp::endpoint& end) {
  const auto ip = end.address();
  const bool is_mapped = ip.is_v6() && ip.to_v6().is_v4_mapped();
  return {is_mapped ? asio::ip::make_address_v4(asio::ip::v4_mapped, ip.to_v6()).to_string()
                    : ip.to_string(),
          end.port()};
}

}  // namespace

std::string peer_identity::text() const {
  return address.empty() ? "@" : messages::host_port(address, port);
}

peer_identity identity_of(const sockaddr_storage& address) {
  tcp::endpoint end;
  if (address.ss_family != AF_INET && address.ss_family != AF_INET6)
    return {};
  std::memcpy(end.data(), &address,
              address.ss_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
  return identity_at(end);
}

connected_socket::connected_socket(int descriptor, peer_identity who, client_counts::place counted)
    : peer(std::move(who)), place(std::move(counted)), descriptor_(descriptor) {}

connected_socket::connected_socket(tcp::socket&& dialled) : descriptor_(-1) {
  boost::system::error_code unknown;
  if (const auto end = dialled.remote_endpoint(unknown); !unknown)
    peer = identity_at(end);
  dialled.native_non_blocking(true, unknown);
  descriptor_ = dialled.release(unknown);
}

connected_socket::connected_socket(connected_socket&& other) noexcept
    : peer(std::move(other.peer)),
      place(std::move(other.place)),
      descriptor_(std::exchange(other.descriptor_, -1)) {}

connected_socket::~connected_socket() {
  if (descriptor_ >= 0)
    ::close(descriptor_);
}

}  // namespace troupe::actors::net
