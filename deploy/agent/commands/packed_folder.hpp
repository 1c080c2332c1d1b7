// A folder as one file: tar, packed by gzip.
#pragma once

#include <cstddef>
#include <filesystem>

#include "messages/result.hpp"

namespace troupe::agent {

// A file's name with that of its folder before it, in bytes: tar has no room for more.
inline constexpr std::size_t packed_name_bytes_max = 100;

// Packs the files of a folder that has no folders. `archive` is made for its owner alone; it must
// not be there yet.
messages::result<void> pack_folder(const std::filesystem::path& folder,
                                   const std::filesystem::path& archive);

}  // namespace troupe::agent
