// Whether an error is a reason to use another server from now on.
#pragma once

#include "messages/error_reason.hpp"

namespace troupe::actors::router {

inline bool is_link_failure(const messages::failure& why) {
  return why.code == messages::errc::not_sent || why.code == messages::errc::maybe_done;
}

// Every server would refuse a bad request alike. And agents that all leave an overloaded server
// cost the others a TLS handshake each, when they can least afford it.
inline bool is_server_fault(const messages::failure& why) {
  using messages::errc;
  switch (why.code) {
    case errc::bad_request:
    case errc::unauthorized:
    case errc::forbidden:
    case errc::not_found:
    case errc::conflict:
    case errc::too_large:
      return false;
    default:
      return why.reason != messages::error_reason::overloaded &&
             why.reason != messages::error_reason::servers_not_upgraded;
  }
}

}  // namespace troupe::actors::router
