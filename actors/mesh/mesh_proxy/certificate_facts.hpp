// What the proxy reads from certificates and from OpenSSL's error queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <openssl/types.h>

namespace troupe::actors::mesh_proxy {

inline constexpr std::size_t fingerprint_bytes = 32;

std::string fingerprint_of(const X509* certificate);
std::int64_t expiry_unix_s(const X509* certificate);
std::vector<std::string> uri_names_of(const X509* certificate);

// The oldest one; clears the queue.
std::string take_openssl_error();

}  // namespace troupe::actors::mesh_proxy
