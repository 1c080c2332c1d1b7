// The settings of exclude_unresponsive_nodes.
#pragma once

#include <chrono>
#include <optional>

#include "messages/result.hpp"

namespace troupe::messages {

struct exclusion_timing {
  std::chrono::nanoseconds probe_interval = std::chrono::milliseconds{300};
  // From the first probe without a response, so a shorter pause never counts.
  std::chrono::nanoseconds timeout = std::chrono::milliseconds{750};

  // Observers report this early. The leader waits for the rest, in case they withdraw.
  std::chrono::nanoseconds report_delay() const { return timeout - probe_interval; }

  bool operator==(const exclusion_timing&) const = default;
};

// That of 0.14.0. A datacenter that begins at it has exclusion on by default.
inline constexpr unsigned default_exclusion_feature_level = 10;

struct exclusion_options {
  exclusion_timing timing = {};
  std::optional<bool> enabled = false;  // the setting; unset: on if a server offers it
  bool has_own_timing = true;           // else that of the servers' offer
  bool is_default = false;              // on a server: its state has it on by default
};

inline result<void> check_exclusion_timing(const exclusion_timing& timing) {
  if (timing.probe_interval < std::chrono::milliseconds{50} ||
      timing.probe_interval > std::chrono::seconds{2})
    return failure{errc::bad_request, "exclusion_probe_interval must be between 50ms and 2s"};
  if (timing.timeout < 2 * timing.probe_interval || timing.timeout > std::chrono::minutes{1})
    return failure{errc::bad_request,
                   "exclusion_timeout must be between twice exclusion_probe_interval and 1m"};
  return {};
}

}  // namespace troupe::messages
