// The certificate authority, from a read transaction.
#pragma once

#include <cstdint>
#include <optional>

#include "messages/ca/connect.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// Each gives the index at which a root was last another one.

// What everybody may see: no key is in it.
std::uint64_t read_ca_roots(const read_transaction& txn, messages::CaRoots& out);
// As it was written; without a modify_index nobody has.
std::uint64_t read_ca_configuration(const read_transaction& txn, messages::CaConfiguration& out);

// The root that signs, with its key: for servers alone.
std::optional<messages::CaRootSet> signing_root(const read_transaction& txn);

// Empty: there is none.
std::string pending_ca_key(const read_transaction& txn);

}  // namespace troupe::storage
