// Writes a peering's imported names and instances, with their indexes, counts and virtual IPs.
#pragma once

#include <cstddef>

#include "messages/peering/peering.pb.h"
#include "storage/apply.hpp"

namespace troupe::storage {

// All of the changes, or none. It moves the instances out of `changes`.
messages::CommandResult apply_imports(apply_context& batch, const messages::Peering& peering,
                                      messages::ImportChanges& changes);

// For a peering whose imports are hidden, so it wakes no query. True: none are left.
bool purge_imports(apply_context& batch, const messages::Peering& peering, std::size_t rows_max);

void announce_imported_names(apply_context& batch);

}  // namespace troupe::storage
