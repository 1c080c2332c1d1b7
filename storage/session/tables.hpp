// The tables, indexes and watch topics of sessions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/session/session.pb.h"
#include "storage/tables.hpp"

namespace troupe::storage {

struct session_table {
  static constexpr const char* name = "sessions";
  static constexpr std::size_t slot = 14;
  static constexpr unsigned feature_level = 0;
  using value = messages::Session;
  static std::string key(std::string_view id) { return std::string(id); }
};

// What follows on the node in a key is the session's id.
struct session_by_node_table {
  static constexpr const char* name = "sessions_by_node";
  static constexpr std::size_t slot = 15;
  static constexpr unsigned feature_level = 0;
  using value = nothing;
  static std::string key(std::string_view node, std::string_view id) {
    return composite_key({folded(node), id});
  }
  static std::string of_node(std::string_view node) { return key_prefix({folded(node)}); }
};

// The sessions that end with a check; what follows on the check in a key is the session's id.
struct session_by_check_table {
  static constexpr const char* name = "sessions_by_check";
  static constexpr std::size_t slot = 16;
  static constexpr unsigned feature_level = 0;
  using value = nothing;
  static std::string key(std::string_view node, std::string_view check, std::string_view id) {
    return composite_key({folded(node), folded(check), id});
  }
  static std::string of_check(std::string_view node, std::string_view check) {
    return key_prefix({folded(node), folded(check)});
  }
};

using session_tables = table_list<session_table, session_by_node_table, session_by_check_table>;

namespace index_names {

inline const std::string sessions = "sessions";

}  // namespace index_names

namespace topics {

inline const std::string sessions = "sessions";  // any session
inline constexpr std::string_view session_prefix = "session/";
inline std::string session(std::string_view id) {
  return std::string(session_prefix) + std::string(id);
}
inline std::string sessions_of_node(std::string_view name) {
  return "node_sessions/" + folded(name);
}

}  // namespace topics

}  // namespace troupe::storage
