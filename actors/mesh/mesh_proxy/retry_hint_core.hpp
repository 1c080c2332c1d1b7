// What a built-in caller says in its ClientHello, so that the later hops help it to retry. It is
// read before the caller is authenticated. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::actors::mesh_proxy {

// From the range for private use. A server that echoes it begins its data with a service_status.
inline constexpr std::uint16_t retry_extension = 0xff75;

// Unreachable: the service has received nothing of this connection, and never will.
enum class service_status : char { reached = 0, unreachable = 1 };

// For how long a sidecar and its callers assume that an unreachable service still is.
inline constexpr std::chrono::seconds unreachable_memory{5};
inline constexpr std::chrono::seconds default_connect_timeout{5};

struct retry_hint {
  std::chrono::milliseconds timeout{0};  // of the caller's attempt; zero: unknown
  // A gateway cannot read the status. So a sidecar whose service is unreachable is to close
  // without a response, which makes the gateway eject it and try another.
  bool skips_unreachable = false;

  std::string encode() const;
  // Ignores what later versions append.
  static retry_hint decode(std::string_view bytes);
};

// How long a gateway waits for an endpoint when it has another to try, `elapsed` after the
// ClientHello. A dead gateway and then a dead instance both fit into the caller's timeout.
std::chrono::nanoseconds nested_timeout(std::chrono::nanoseconds of_caller,
                                        std::chrono::nanoseconds elapsed, bool is_to_gateway);

}  // namespace troupe::actors::mesh_proxy
