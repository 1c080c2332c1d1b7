// The tables, indexes and watch topics of ACLs.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "messages/acl/acl.pb.h"
#include "messages/acl/team_features.hpp"
#include "storage/tables.hpp"

namespace troupe::storage {

// Of a token or role.
template <class Holder>
bool links_own_template(const Holder& holder) {
  return std::ranges::any_of(holder.templated_policies(), [](const auto& each) {
    return !each.template_name().starts_with("builtin/");
  });
}

// Access control. A link is kept by the id of what it leads to; the name beside it is that of the
// moment it is read.
struct acl_policy_table {
  static constexpr const char* name = "acl_policies";
  static constexpr std::size_t slot = 25;
  static constexpr unsigned feature_level = 0;
  using value = messages::AclPolicy;
  static unsigned feature_level_of(const value& row) {
    return row.is_template() ? messages::policy_template_feature_level : 0;
  }
  static std::string key(std::string_view id) { return folded(id); }
};

// Names of policies to their ids.
struct acl_policy_by_name_table {
  static constexpr const char* name = "acl_policies_by_name";
  static constexpr std::size_t slot = 26;
  static constexpr unsigned feature_level = 0;
  using value = std::string;
  static std::string key(std::string_view policy) { return folded(policy); }
};

struct acl_role_table {
  static constexpr const char* name = "acl_roles";
  static constexpr std::size_t slot = 27;
  static constexpr unsigned feature_level = 0;
  using value = messages::AclRole;
  static unsigned feature_level_of(const value& row) {
    return links_own_template(row) ? messages::policy_template_feature_level : 0;
  }
  static std::string key(std::string_view id) { return folded(id); }
};

struct acl_role_by_name_table {
  static constexpr const char* name = "acl_roles_by_name";
  static constexpr std::size_t slot = 28;
  static constexpr unsigned feature_level = 0;
  using value = std::string;
  static std::string key(std::string_view role) { return folded(role); }
};

// By accessor id, which is no secret.
struct acl_token_table {
  static constexpr const char* name = "acl_tokens";
  static constexpr std::size_t slot = 29;
  static constexpr unsigned feature_level = 0;
  using value = messages::AclToken;
  static unsigned feature_level_of(const value& row) {
    return links_own_template(row) ? messages::policy_template_feature_level : 0;
  }
  static std::string key(std::string_view accessor) { return folded(accessor); }
};

// Secrets to their accessor ids.
struct acl_token_by_secret_table {
  static constexpr const char* name = "acl_tokens_by_secret";
  static constexpr std::size_t slot = 30;
  static constexpr unsigned feature_level = 0;
  using value = std::string;
  static std::string_view key(std::string_view secret) { return secret; }
};

struct acl_auth_method_table {
  static constexpr const char* name = "acl_auth_methods";
  static constexpr std::size_t slot = 31;
  static constexpr unsigned feature_level = 0;
  using value = messages::AclAuthMethod;
  static unsigned feature_level_of(const value& row) {
    return row.state_key().empty() ? 0 : messages::oidc_feature_level;
  }
  static std::string key(std::string_view method) { return folded(method); }
};

struct acl_binding_rule_table {
  static constexpr const char* name = "acl_binding_rules";
  static constexpr std::size_t slot = 32;
  static constexpr unsigned feature_level = 0;
  using value = messages::AclBindingRule;
  static unsigned feature_level_of(const value& row) {
    return row.bind_vars().name().find("list.") == std::string::npos
               ? 0
               : messages::policy_template_feature_level;
  }
  static std::string key(std::string_view id) { return folded(id); }
};

// One row. States of 0.10.0 and earlier have none.
struct node_trust_table {
  static constexpr const char* name = "node_trust";
  static constexpr std::size_t slot = 44;
  static constexpr unsigned feature_level = 7;
  using value = messages::NodeTrustSettings;
  static constexpr std::string_view current = "current";
};

struct revoked_node_table {
  static constexpr const char* name = "revoked_nodes";
  static constexpr std::size_t slot = 45;
  static constexpr unsigned feature_level = 7;
  using value = messages::RevokedNode;
  static std::string key(std::string_view node) { return folded(node); }
};

using acl_tables =
    table_list<acl_policy_table, acl_policy_by_name_table, acl_role_table, acl_role_by_name_table,
               acl_token_table, acl_token_by_secret_table, acl_auth_method_table,
               acl_binding_rule_table, node_trust_table, revoked_node_table>;

namespace index_names {

inline const std::string acl_policies = "acl-policies";
inline const std::string acl_roles = "acl-roles";
inline const std::string acl_tokens = "acl-tokens";
inline const std::string acl_auth_methods = "acl-auth-methods";
inline const std::string acl_binding_rules = "acl-binding-rules";
inline const std::string node_trust = "node-trust";
inline const std::string acl_bootstrap = "acl-token-bootstrap";  // when the first token was made

}  // namespace index_names

namespace topics {

inline const std::string acl = "acl";  // any policy, role or token

}  // namespace topics

}  // namespace troupe::storage
