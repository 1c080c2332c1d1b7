// exclusion_options as a message.
#pragma once

#include <optional>

#include "messages/gossip/exclusion.pb.h"
#include "messages/gossip/exclusion_timing.hpp"

namespace troupe::messages {

inline exclusion_options options_in(const ExclusionSettings& settings) {
  return {{std::chrono::nanoseconds(settings.probe_interval_ns()),
           std::chrono::nanoseconds(settings.timeout_ns())},
          settings.has_enabled() ? std::optional(settings.enabled()) : std::nullopt,
          settings.has_own_timing(),
          settings.is_default()};
}

inline ExclusionSettings to_settings(const exclusion_options& options) {
  ExclusionSettings settings;
  if (options.enabled)
    settings.set_enabled(*options.enabled);
  settings.set_probe_interval_ns(options.timing.probe_interval.count());
  settings.set_timeout_ns(options.timing.timeout.count());
  settings.set_has_own_timing(options.has_own_timing);
  settings.set_is_default(options.is_default);
  return settings;
}

}  // namespace troupe::messages
