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

}  // namespace troupe::storage
