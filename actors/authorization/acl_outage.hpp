// Tells a refused token from one that nobody could look up.
#pragma once

#include "messages/error_reason.hpp"

namespace troupe::actors {

// A denial by acl.down_policy says nothing about the token, and proxies must outlast an outage: it
// becomes errc::unavailable.
inline messages::failure unless_outage(messages::failure why) {
  if (why.reason == messages::error_reason::acl_unavailable)
    why.code = messages::errc::unavailable;
  return why;
}

}  // namespace troupe::actors
