// The checks that mean something to the datacenter itself.
#pragma once

#include <string_view>

namespace troupe::messages {

// Of every member: whether its agent is reached.
inline constexpr std::string_view serf_health_id = "serfHealth";

inline constexpr std::string_view node_maintenance_id = "_node_maintenance";
inline constexpr std::string_view service_maintenance_prefix = "_service_maintenance:";

constexpr bool is_maintenance(std::string_view check_id) {
  return check_id == node_maintenance_id || check_id.starts_with(service_maintenance_prefix);
}

}  // namespace troupe::messages
