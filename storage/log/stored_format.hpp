// Which format the Raft log of a data directory has, and the way from the first to the present one.
//
// Format 1 was an LMDB file, data.mdb, with all entries. Since then they stand in segments, and
// data.mdb tells no more than the format: a version that knows only the first one reads it there,
// and refuses to start.
#pragma once

#include <filesystem>
#include <memory>

#include "storage/log/raft_log.hpp"

namespace troupe::storage {

inline constexpr std::uint64_t log_format = 2;

// Opens the log in `directory`, which is made if it is not there. One of format 1 is copied into
// segments; then a new data.mdb takes the old one's place, and by that one step the segments count.
// Ended before, it begins anew. `files` are those of the directory if unset.
messages::result<std::unique_ptr<raft_log>> open_stored_log(const std::filesystem::path& directory,
                                                            std::shared_ptr<log_files> files,
                                                            raft_log_options options);

}  // namespace troupe::storage
