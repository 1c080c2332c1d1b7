// The tables, indexes and watch topics of the CA.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/ca/connect.pb.h"
#include "messages/ca/enrollment.pb.h"
#include "storage/tables.hpp"

namespace troupe::storage {

// "active": the root that signs, with its private key. Roots that signed before it have none.
struct ca_root_table {
  static constexpr const char* name = "ca_roots";
  static constexpr std::size_t slot = 13;
  static constexpr unsigned feature_level = 0;
  using value = messages::CaRootSet;
  static std::string key_of_former(std::string_view id) { return "former/" + std::string(id); }
};

inline constexpr unsigned pending_ca_key_feature_level = 10;

// "current", unless nobody has configured the CA. "pending" has a key that awaits its certificate.
struct ca_configuration_table {
  static constexpr const char* name = "ca_configuration";
  static constexpr std::size_t slot = 33;
  static constexpr unsigned feature_level = 0;
  using value = messages::CaConfiguration;
  static unsigned feature_level_of(const value& row) {
    return row.pending_key().empty() ? 0 : pending_ca_key_feature_level;
  }
};

// Who has come by a token for joining, by the token's id.
struct join_token_table {
  static constexpr const char* name = "join_tokens";
  static constexpr std::size_t slot = 34;
  static constexpr unsigned feature_level = 0;
  using value = messages::JoinTokenUses;
};

// By a join token's ID: when it was revoked, in ns since 1970.
struct revoked_join_token_table {
  static constexpr const char* name = "revoked_join_tokens";
  static constexpr std::size_t slot = 46;
  static constexpr unsigned feature_level = 7;
  using value = std::uint64_t;
};

using ca_tables =
    table_list<ca_root_table, ca_configuration_table, join_token_table, revoked_join_token_table>;

namespace index_names {

inline const std::string ca_roots = "connect-ca-roots";

}  // namespace index_names

namespace topics {

inline const std::string ca_roots = "ca_roots";

}  // namespace topics

}  // namespace troupe::storage
