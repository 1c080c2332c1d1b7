// Tells a refused token from one that nobody could look up.
#pragma once

#include <string>

#include "messages/result.hpp"

namespace troupe::actors {

// A denial by acl.down_policy says nothing about the token, and proxies must outlast an outage: it
// becomes errc::unavailable.
inline messages::failure unless_outage(messages::failure why) {
  if (why.code == messages::errc::forbidden &&
      why.detail.find("acl.down_policy") != std::string::npos)
    why.code = messages::errc::unavailable;
  return why;
}

}  // namespace troupe::actors
