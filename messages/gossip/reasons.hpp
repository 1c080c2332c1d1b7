// The error reasons of gossip.
#pragma once

#include "messages/error_reason.hpp"

namespace troupe::messages {

namespace reasons {

inline constexpr named_reason gossip_not_encrypted{16, "gossip_not_encrypted"};

inline constexpr named_reason of_gossip[] = {gossip_not_encrypted};

}  // namespace reasons

}  // namespace troupe::messages
