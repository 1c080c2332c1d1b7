// The client's half of a SOCKS5 greeting (RFC 1928, RFC 1929).
#pragma once

#include <memory>
#include <string>

#include <boost/asio/awaitable.hpp>

#include "actors/health_prober/probes/byte_stream.hpp"
#include "actors/system/target_url.hpp"

namespace troupe::actors {

// Has the proxy connect to the target; it looks names up itself. `user_info`: "user:password" or
// empty. Returns "" or what went wrong; then the stream leads to the target.
boost::asio::awaitable<std::string> greet_socks5(std::shared_ptr<byte_stream> proxy,
                                                 std::string user_info, host_and_port target);

}  // namespace troupe::actors
