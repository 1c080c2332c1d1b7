// The index and the watch topics of config entries.
#pragma once

#include <string>
#include <string_view>

#include "storage/tables.hpp"

namespace troupe::storage {

namespace index_names {

inline const std::string config_entries = "config-entries";

}  // namespace index_names

namespace topics {

inline const std::string config_entries = "config_entries";  // any of them
inline std::string config_entries_of(std::string_view kind) {
  return "config_entries/" + std::string(kind);
}
inline std::string config_entry(std::string_view kind, std::string_view name) {
  return config_entries_of(kind) + "/" + folded(name);
}
// The routes that name an API gateway as their parent.
inline std::string gateway_routes(std::string_view gateway) {
  return "gateway_routes/" + folded(gateway);
}

}  // namespace topics

}  // namespace troupe::storage
