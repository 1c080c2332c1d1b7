// The tables, indexes and watch topics of the timeline.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/catalog/timeline.pb.h"
#include "storage/tables.hpp"

namespace troupe::storage {

// By number_key(), in the order in which they came: see timeline_rows.cpp.
struct timeline_table {
  static constexpr const char* name = "timeline";
  static constexpr std::size_t slot = 36;
  static constexpr unsigned feature_level = 0;
  using value = messages::TimelineEntry;
};

using timeline_tables = table_list<timeline_table>;

namespace index_names {

inline const std::string timeline = "timeline";

}  // namespace index_names

namespace topics {

inline const std::string timeline = "timeline";

}  // namespace topics

}  // namespace troupe::storage
