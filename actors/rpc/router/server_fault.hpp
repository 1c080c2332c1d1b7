// Whether an error is a reason to use another server from now on.
#pragma once

#include "actors/runtime/admission/admission_queue.hpp"
#include "messages/result.hpp"

namespace troupe::actors::router {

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
      return why.detail != admission::shed_failure(admission::request_class::read).detail;
  }
}

}  // namespace troupe::actors::router
