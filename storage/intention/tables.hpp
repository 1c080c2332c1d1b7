// The table of observed connections. Intentions themselves are config entries.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "messages/mesh/intention_commands.pb.h"
#include "storage/tables.hpp"

namespace troupe::storage {

struct observed_connection_table {
  static constexpr const char* name = "observed_connections";
  static constexpr std::size_t slot = 47;
  static constexpr unsigned feature_level = 7;
  using value = messages::ObservedConnection;
  static std::string key(const value& row) {
    return composite_key({row.destination(), row.source(), row.allowed() ? "allowed" : "denied"});
  }
  // Empty: of all.
  static std::string of_destination(std::string_view destination) {
    return destination.empty() ? std::string() : key_prefix({destination});
  }
};

using intention_tables = table_list<observed_connection_table>;

namespace index_names {

inline const std::string observed_connections = "observed-connections";

}  // namespace index_names

namespace topics {

inline const std::string observed_connections = "observed_connections";

}  // namespace topics

}  // namespace troupe::storage
