// The tables, indexes and watch topics of prepared queries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/prepared_query/query.pb.h"
#include "storage/tables.hpp"

namespace troupe::storage {

struct prepared_query_table {
  static constexpr const char* name = "prepared_queries";
  static constexpr std::size_t slot = 20;
  static constexpr unsigned feature_level = 0;
  using value = messages::PreparedQuery;
  static unsigned feature_level_of(const value& row) {
    return row.service().datacenters().empty() ? 0 : 8;
  }
  static std::string key(std::string_view id) { return folded(id); }
};

// Names of prepared queries to their ids; templates stand apart once more, under the prefix they
// are for, which may be empty.
struct prepared_query_by_name_table {
  static constexpr const char* name = "prepared_queries_by_name";
  static constexpr std::size_t slot = 21;
  static constexpr unsigned feature_level = 0;
  using value = std::string;
  static std::string of_name(std::string_view query) { return composite_key({"n", folded(query)}); }
  static std::string of_template(std::string_view prefix) {
    return composite_key({"t", folded(prefix)});
  }
};

// The prepared queries that go with a session; what follows on the session in a key is the query's
// id.
struct prepared_query_by_session_table {
  static constexpr const char* name = "prepared_queries_by_session";
  static constexpr std::size_t slot = 22;
  static constexpr unsigned feature_level = 0;
  using value = nothing;
  static std::string key(std::string_view session, std::string_view id) {
    return composite_key({session, folded(id)});
  }
  static std::string of_session(std::string_view session) { return key_prefix({session}); }
};

using prepared_query_tables =
    table_list<prepared_query_table, prepared_query_by_name_table, prepared_query_by_session_table>;

namespace index_names {

inline const std::string prepared_queries = "prepared-queries";

}  // namespace index_names

namespace topics {

inline const std::string prepared_queries = "prepared_queries";  // any of them

}  // namespace topics

}  // namespace troupe::storage
