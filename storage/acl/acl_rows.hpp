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
