// What another datacenter has of this one's policies, roles and tokens, and how it makes them its
// own.
#pragma once

#include <cstddef>
#include <cstdint>

#include "messages/acl/acl.pb.h"
#include "storage/apply.hpp"

namespace troupe::storage {

// Of one response, which other requests have to wait for.
struct acl_page_limits {
  std::size_t rows = 2000;
  std::size_t bytes = std::size_t{1} << 20U;
  std::size_t ids = 20'000;
};

// A page of the rows written after an index, or of all IDs. Returns the index of all ACL data.
std::uint64_t read_acl_copy(const read_transaction& txn, const messages::AclCopyQuery& query,
                            messages::AclCopy& out, const acl_page_limits& most = {});

// Leaves local tokens as they are, and writes nothing that is the same here.
messages::CommandResult apply_acl_copy(apply_context& batch, messages::AclCopy& copy);

}  // namespace troupe::storage
