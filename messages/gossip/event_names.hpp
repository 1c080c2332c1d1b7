// How the API's events are named in the gossip pool.
#pragma once

#include <string_view>

namespace troupe::messages {

inline constexpr std::string_view event_pool_prefix = "consul:event:";

}  // namespace troupe::messages
