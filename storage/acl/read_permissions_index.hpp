// When the permissions of a token may last have changed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "messages/acl/built_in.hpp"
#include "storage/acl/read_acl.hpp"
#include "storage/acl/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

// Every policy and role counts, since a deleted one leaves no trace. Other tokens do not.
inline std::uint64_t permissions_index(const read_transaction& txn, const std::string& secret) {
  const auto token = find_acl_token_by_secret(
      txn, secret.empty() ? std::string(messages::acl::anonymous_secret) : secret);
  const auto shared = largest_index(txn, {index_names::acl_policies, index_names::acl_roles});
  return std::min(acl_index(txn), std::max(shared, token ? token->modify_index() : 0));
}

// Differs once the token, or one of its roles or policies, has changed, whichever datacenter they
// apply in. Other policies and roles count only for a token that this datacenter does not store.
inline std::uint64_t grants_version(const read_transaction& txn, const std::string& secret) {
  const auto token = find_acl_token_by_secret(
      txn, secret.empty() ? std::string(messages::acl::anonymous_secret) : secret);
  if (!token)
    return permissions_index(txn, secret);
  std::uint64_t version = 0;
  const auto add = [&version](const auto& row) {
    version = version * 0x9e3779b97f4a7c15 + (row ? row->modify_index() : 1);
  };
  add(token);
  const auto add_policies = [&](const auto& holder) {
    for (const auto& link : holder.policies())
      add(txn.get<acl_policy_table>(acl_policy_table::key(link.id())));
    for (const auto& link : holder.templated_policies()) {
      if (!link.policy_id().empty())
        add(txn.get<acl_policy_table>(acl_policy_table::key(link.policy_id())));
    }
  };
  add_policies(*token);
  for (const auto& link : token->roles()) {
    const auto role = txn.get<acl_role_table>(acl_role_table::key(link.id()));
    add(role);
    if (role)
      add_policies(*role);
  }
  return version;
}

}  // namespace troupe::storage
