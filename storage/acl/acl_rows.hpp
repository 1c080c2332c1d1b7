// How policies, roles and tokens are written; only for the commands that do.
#pragma once

#include <array>
#include <optional>
#include <string>

#include <openssl/evp.h>

#include "messages/ensure.hpp"
#include "storage/acl/tables.hpp"
#include "storage/apply.hpp"

namespace troupe::storage {

inline void touch_acl(apply_context& batch, const std::string& index, bool may_reduce = true) {
  if (may_reduce)
    batch.may_reduce_access();
  batch.bump(index);
  batch.touch(topics::acl);
}

// A row with its secondary key.
inline void store_acl_row(write_transaction& txn, const messages::AclToken& row) {
  txn.put<acl_token_table>(acl_token_table::key(row.accessor_id()), row);
  txn.put<acl_token_by_secret_table>(acl_token_by_secret_table::key(row.secret_id()),
                                     row.accessor_id());
}

inline void store_acl_row(write_transaction& txn, const messages::AclPolicy& row) {
  txn.put<acl_policy_table>(acl_policy_table::key(row.id()), row);
  txn.put<acl_policy_by_name_table>(acl_policy_by_name_table::key(row.name()), row.id());
}

inline void store_acl_row(write_transaction& txn, const messages::AclRole& row) {
  txn.put<acl_role_table>(acl_role_table::key(row.id()), row);
  txn.put<acl_role_by_name_table>(acl_role_by_name_table::key(row.name()), row.id());
}

// Another one whenever something of the row is another.
template <class Row>
std::string hash_of(Row row) {
  row.clear_hash();
  row.clear_create_index();
  row.clear_modify_index();
  const auto bytes = row.SerializeAsString();
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  messages::ensure(
      EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_sha256(), nullptr) == 1);
  return {reinterpret_cast<const char*>(digest.data()), size};
}

template <class Row>
void stamp(const apply_context& batch, const std::optional<Row>& before, Row& row) {
  row.set_create_index(before ? before->create_index() : batch.log_index());
  row.set_modify_index(batch.log_index());
  row.set_hash(hash_of(row));
}

}  // namespace troupe::storage
