// The address arithmetic that templates use.
#pragma once

#include "messages/network/ip_network.hpp"

namespace troupe::agent::address_template {

using messages::address_text;
using messages::ip_family;
using messages::ip_network;
using messages::ip_number;
using messages::network_text;
using messages::parse_ip_network;

}  // namespace troupe::agent::address_template
