// Who may read imported rows. Local rules name local services and nodes, so they do not apply by
// name. As in Consul, a caller reads all imported services, or nodes, if it may write any service
// or read all local ones.
#pragma once

#include <cstdint>
#include <string_view>

#include "actors/authorization/authorize.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::reads {

// The same caller for the catalog's ACL filters, to be applied to imported rows only.
caller_ptr reader_of_imports(const caller& who);

// As in QueryMeta; 0 for a caller that reads no imports. A null `who` reads everything.
std::int64_t peer_synced_until(const storage::read_transaction& txn, std::string_view peer,
                               const caller* who);

}  // namespace troupe::actors::reads
