// How long a key of the store may be there by itself.
#pragma once

#include <chrono>

#include "messages/go_compat/go_duration.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/kv.hpp"
#include "messages/result.hpp"

namespace troupe::messages {

inline result<void> check_kv_ttl(std::chrono::nanoseconds ttl) {
  if (ttl >= limits::kv_ttl_min && ttl <= limits::kv_ttl_max)
    return {};
  if (ttl < limits::kv_ttl_min)
    limit_reached<"kv_ttl_min">();
  else
    limit_reached<"kv_ttl_max">();
  return failure{errc::bad_request, to_go_duration(ttl) + " is not between " +
                                        to_go_duration(limits::kv_ttl_min) + " and " +
                                        to_go_duration(limits::kv_ttl_max)};
}

}  // namespace troupe::messages
