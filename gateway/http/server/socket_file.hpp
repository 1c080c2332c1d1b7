// Who may connect to a socket that is a file.
#pragma once

#include <string>

#include "messages/result.hpp"

namespace troupe::gateway {

struct socket_file_rights {
  std::string user;   // name or number; empty: as it is
  std::string group;  // the same
  std::string mode;   // octal digits; empty: as it is
};

// Fails with errc::io and what was wrong: `unknown group "web"`.
messages::result<void> give_rights(const std::string& path, const socket_file_rights& rights);

}  // namespace troupe::gateway
