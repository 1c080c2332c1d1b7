// Networks that standards set apart for something.
#pragma once

#include <optional>
#include <string_view>

#include "deploy/agent/config/address_template/ip_network.hpp"

namespace troupe::agent::address_template {

// Those that an RFC names, by its number, with blanks between them; none for an RFC that names
// none.
std::optional<std::string_view> networks_of_rfc(std::string_view rfc);

// Private, or for another special purpose: by RFC 6890.
bool is_special(const ip_network& ip);

// Routers pass packets for it on.
bool is_forwardable(const ip_network& ip);

// Whether the whole of it lies in one of `networks`, which have blanks between them.
bool is_in_any(std::string_view networks, const ip_network& ip);

}  // namespace troupe::agent::address_template
