// Confines an exception to the request or connection that caused it. See README.md for where this
// is safe; everywhere else an exception ends the process.
#pragma once

#include <cstdint>
#include <exception>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::actors {

enum class fault_area : std::uint8_t { http, http2, grpc, xds, dns, read, rpc, peering, proxy };

// Counts and logs it. std::bad_alloc is fatal, since it can interrupt any update of shared state.
void report_exception(fault_area area, std::string_view activity, const std::exception& thrown);

// False: `work` threw, and the caller must fail its request or connection. `activity` is logged, so
// it must not come from a client.
template <class Work>
[[nodiscard]] bool completes(fault_area area, std::string_view activity, Work&& work) {
  try {
    work();
    return true;
  } catch (const std::exception& thrown) {
    report_exception(area, activity, thrown);
    return false;
  }
}

// What the client is told.
inline messages::failure internal_error() {
  return {messages::errc::failed, "internal error: see the log of the agent or its server"};
}

// So that an alert sees the first increase.
void register_exception_metrics();

}  // namespace troupe::actors
