// The timing in an ExclusionSettings message.
#pragma once

#include <optional>

#include "messages/gossip/exclusion.pb.h"
#include "messages/gossip/exclusion_timing.hpp"

namespace troupe::messages {

// Unset: the setting is off.
inline std::optional<exclusion_timing> timing_in(const ExclusionSettings& settings) {
  if (!settings.enabled())
    return std::nullopt;
  return exclusion_timing{std::chrono::nanoseconds(settings.probe_interval_ns()),
                          std::chrono::nanoseconds(settings.timeout_ns())};
}

}  // namespace troupe::messages
