// The limits of ACLs.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

// Compiled tokens and agent identities on a server, each; beyond it some are compiled again.
inline constexpr std::size_t acl_cached_callers_max = 32'768;
inline constexpr auto acl_resolution_timeout = 3s;
// The names in a join token's list of services, which travels in every TLS handshake.
inline constexpr std::size_t join_token_services_bytes_max = 4096;

}  // namespace troupe::messages::limits
