// limits.request_limits.mode: what comes of more requests than allowed.
#pragma once

#include <cstdint>

namespace troupe::actors {

enum class limits_mode : std::uint8_t {
  disabled,
  permissive,  // a line of the log
  enforcing,
};

}  // namespace troupe::actors
