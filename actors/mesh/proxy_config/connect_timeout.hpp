// A caller that gives up before the connect timeout causes neither a retry nor an ejection.
#pragma once

#include <algorithm>
#include <chrono>
#include <string>

#include "messages/mesh/proxy_config.pb.h"

namespace troupe::actors::proxy_config {

inline constexpr std::chrono::nanoseconds zoned_connect_timeout = std::chrono::seconds{1};
inline constexpr std::chrono::nanoseconds authz_connect_timeout_min =
    std::chrono::milliseconds{400};

// Only a default, and only within the datacenter, where a handshake takes far less.
inline void shorten_connect_timeout(std::chrono::nanoseconds limit, const std::string& datacenter,
                                    messages::ProxyTarget& target) {
  constexpr std::chrono::nanoseconds default_timeout = std::chrono::seconds{5};
  if (target.datacenter() == datacenter && !target.has_peer() &&
      (target.connect_timeout() == default_timeout.count() ||
       (target.prefers_locality() && target.connect_timeout() == zoned_connect_timeout.count())))
    target.set_connect_timeout(std::min(target.connect_timeout(), limit.count()));
}

}  // namespace troupe::actors::proxy_config
