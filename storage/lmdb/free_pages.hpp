// Returns the free pages of an LMDB file to the file system. LMDB never shrinks a file, but it does
// not read a free page either, so that may be a hole. No data moves, and no space is needed.
#pragma once

#include <cstdint>

#include "storage/lmdb/environment.hpp"

namespace troupe::storage {

// What the file takes on the disk, which holes make less than its length.
std::uint64_t allocated_bytes(const environment& env);

// Punches holes from `first_page` on, and holds up the writer meanwhile, so it does a bounded
// share. Returns the page to continue with, or 0 at the end. Pages that a reader may still see are
// kept.
messages::result<std::uint64_t> release_free_pages(environment& env, std::uint64_t first_page);

}  // namespace troupe::storage
