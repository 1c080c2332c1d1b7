// The condition that keeps an outage listed after DeregisterCriticalServiceAfter.
#pragma once

#include "actors/cluster_view/condition_kinds.hpp"
#include "actors/telemetry/conditions.hpp"

namespace troupe::actors {

inline constexpr std::chrono::hours lost_service_lifetime{1};

// Only the servers know whether it was the last one: see problems/lost_services.
inline condition reaped_instance(const std::string& service, const std::string& id) {
  return {.kind = condition_kinds::service_lost,
          .title = service + " has lost its last instance",
          .cause = id + " was critical for longer than its DeregisterCriticalServiceAfter",
          .is_critical = true,
          .argument = id,
          .service = service};
}

}  // namespace troupe::actors
