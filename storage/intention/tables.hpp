// The table of observed connections. Intentions themselves are config entries.
#pragma once

#include <cstddef>

#include "messages/mesh/intention_commands.pb.h"
#include "storage/tables.hpp"

namespace troupe::storage {

struct observed_connection_table {
  static constexpr const char* name = "observed_connections";
  static constexpr std::size_t slot = 47;
  static constexpr unsigned feature_level = 7;
  using value = messages::ObservedConnection;
};

using intention_tables = table_list<observed_connection_table>;

}  // namespace troupe::storage
