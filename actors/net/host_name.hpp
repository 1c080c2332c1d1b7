// Whether a subject alternative name (SAN) covers a host, by the rules of Go's crypto/x509. Pure.
//
// OpenSSL's own rules differ: it falls back to the Common Name, accepts "w*.example.com", and
// refuses "*.consul" and a trailing dot.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe::actors::net {

// Case is ignored. A first label of "*" stands for exactly one label.
bool dns_name_matches(std::string_view san, std::string_view host);

// The 4 or 16 bytes of an address. Brackets are allowed. Unset: a DNS name.
std::optional<std::string> ip_address_bytes(std::string_view host);

// Whether the 4 or 16 bytes of an IP SAN are the address `host`.
bool ip_address_matches(std::string_view san, std::string_view host);

}  // namespace troupe::actors::net
