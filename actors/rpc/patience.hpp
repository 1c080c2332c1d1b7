// How long an answer is waited for, which travels with each request. Whoever passes one on tells
// the next one a little less than it waits itself: so word of why there is no answer arrives before
// anybody on the way has given up.
#pragma once

#include <algorithm>
#include <chrono>

#include "actors/rpc/hold_timeout.hpp"
#include "actors/rpc/query_time.hpp"
#include "messages/common.pb.h"
#include "messages/limits.hpp"

namespace troupe::actors {

template <class Request>
concept has_read_options = requires(const Request& request) {
  { request.options().min_index() } -> std::convertible_to<std::uint64_t>;
};

// How long a request waits by design: a blocking query for a change. 0: it does not.
template <class Request>
std::chrono::milliseconds wait_of(const Request& request) {
  if constexpr (has_read_options<Request>) {
    if (request.options().min_index() > 0)
      return with_most_jitter(query_time(request.options().wait_ms()));
  }
  return std::chrono::milliseconds{0};
}

template <class Request>
std::chrono::milliseconds patience_of(const Request& request,
                                      std::chrono::nanoseconds hold_timeout) {
  using std::chrono::milliseconds;
  constexpr milliseconds most = with_most_jitter(query_time_max) + std::chrono::hours{1};
  if (const auto told = request.context().patience_ms(); told > 0)
    return std::min(milliseconds{told}, most);
  return wait_of(request) + default_request_timeout(hold_timeout);
}

// What is left for whoever is asked next.
template <class Duration>
Duration patience_passed_on(Duration left) {
  const Duration way_back = messages::limits::patience_for_way_back;
  return std::max<Duration>(left - std::min(left / 8, way_back), std::chrono::milliseconds{1});
}

}  // namespace troupe::actors
