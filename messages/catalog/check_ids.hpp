// The checks that mean something to the datacenter itself.
#pragma once

#include <string>
#include <string_view>

namespace troupe::messages {

// Of every member: whether its agent is reached.
inline constexpr std::string_view serf_health_id = "serfHealth";

inline constexpr std::string_view node_maintenance_id = "_node_maintenance";
inline constexpr std::string_view service_maintenance_prefix = "_service_maintenance:";

constexpr bool is_maintenance(std::string_view check_id) {
  return check_id == node_maintenance_id || check_id.starts_with(service_maintenance_prefix);
}

// Written by the xDS server, past the agent's registry: see config_entry/proxy_rejections.hpp.
inline std::string xds_rejection_id(const std::string& service_id) {
  return "_xds_rejection:" + service_id;
}

// Written by the leader: see storage/catalog/exclusion_plan.hpp.
inline constexpr std::string_view exclusion_prefix = "_node_unresponsive:";
inline constexpr std::string_view exclusion_type = "exclusion";

template <class Check>
bool is_exclusion(const Check& check) {
  return check.type() == exclusion_type && check.check_id().starts_with(exclusion_prefix);
}

}  // namespace troupe::messages
