// From an instance as a peer sent it to the row that is stored. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "messages/peering/peering.pb.h"

namespace troupe::storage {

// It stands for a mesh gateway of the peer, which leads to the exported service.
bool is_imported_proxy(const messages::ImportedInstance& row);

// Why it is refused; empty: it is not.
std::string check_imported_name(const std::string& name);
std::string check_imported_row(const messages::ImportedInstance& row,
                               const messages::Peering& peering);

// Marks it as this peer's, and removes what only this cluster may set.
void adopt_imported_row(messages::ImportedInstance& row, const std::string& peer);

struct import_difference {
  bool in_listing = false;  // the node or the service
  bool in_anything = false;
};
// Parts that are as in `before`, which may be null, keep their indexes; the others get `index`.
import_difference set_imported_indexes(messages::CheckServiceNode& now,
                                       const messages::CheckServiceNode* before,
                                       std::uint64_t index);

}  // namespace troupe::storage
