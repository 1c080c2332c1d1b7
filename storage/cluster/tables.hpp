// The tables, indexes and watch topics of the cluster itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/cluster/autopilot.pb.h"
#include "storage/tables.hpp"

namespace troupe::storage {

// One row, "current".
struct autopilot_table {
  static constexpr const char* name = "autopilot";
  static constexpr std::size_t slot = 19;
  static constexpr unsigned feature_level = 0;
  using value = messages::AutopilotConfiguration;
};

using cluster_tables = table_list<autopilot_table>;

namespace index_names {

inline const std::string autopilot = "autopilot-config";

}  // namespace index_names

namespace topics {

inline const std::string autopilot = "autopilot";

}  // namespace topics

}  // namespace troupe::storage
