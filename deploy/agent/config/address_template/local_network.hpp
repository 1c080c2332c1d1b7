// What the machine has: its interfaces' addresses, and the way out. Templates are evaluated on it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "deploy/agent/config/address_template/ip_network.hpp"

namespace troupe::agent::address_template {

struct interface_address {
  std::string interface_name;
  ip_network ip;
  unsigned flags = 0;   // IFF_UP and its like
  std::string label{};  // of an address that has a name of its own, such as eth0:1
};

using interface_list = std::vector<interface_address>;

struct local_network {
  interface_list addresses;       // one interface after the other, each with IPv4 first
  std::string default_interface;  // that of the default route; empty without one
};

local_network read_local_network();

// Out of the text of /proc/net/route: that of the first default route with a gateway, else of the
// first default route at all.
std::string find_default_interface(std::string_view routes);

}  // namespace troupe::agent::address_template
