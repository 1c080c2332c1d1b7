// The indexes of single nodes and of a service's mesh instances, so that their watchers do not
// wake for the rest of the catalog. Releases up to 0.10.0 do not maintain them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "storage/tables.hpp"

namespace troupe::storage {

namespace index_names {

// The node's row and its services, but not its checks.
inline std::string node(std::string_view name) {
  return "node." + folded(name);
}
// The service's proxies and native instances, with their nodes and checks.
inline std::string connect(std::string_view service) {
  return "connect." + folded(service);
}
// When a service last lost the last of those. Also when a name may have gone while it remains in
// another letter case, which a list of changed services cannot express either.
inline const std::string connect_extinction = "connect_extinction";
// The last catalog write by a version that maintains the indexes above.
inline const std::string entities_tracked = "entities_tracked";
// The last catalog write by a version that does not. It may have changed any entity.
inline const std::string entities_untracked = "entities_untracked";

}  // namespace index_names

// `name`: index_names::node(), connect() or connect_extinction.
std::uint64_t entity_index(const read_transaction& txn, const std::string& name);

// Whether an older version has written the catalog since; note_untracked_writes() must then run
// before the state is read or written.
bool has_untracked_writes(const transaction& txn);
void note_untracked_writes(write_transaction& txn);

}  // namespace troupe::storage
