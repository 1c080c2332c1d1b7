// An allowlist of CIDR blocks. An empty list allows every address.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "messages/network/ip_network.hpp"

namespace troupe::messages {

class allowed_networks {
 public:
  // False if `cidr` is not of the form "10.0.0.0/8" or "fd00::/8".
  [[nodiscard]] bool add(std::string_view cidr);

  // An IPv4-mapped IPv6 address counts as IPv4. An invalid address is in no block.
  bool allows(std::string_view address) const;
  // The same for 4 or 16 bytes in network order.
  bool allows_bytes(std::string_view address) const;

  bool allows_all() const { return networks_.empty(); }
  std::vector<std::string> cidrs() const;

 private:
  std::vector<ip_network> networks_;
};

}  // namespace troupe::messages
