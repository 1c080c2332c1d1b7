// Checks a snapshot of either program without converting it.
#pragma once

#include <filesystem>

#include "messages/cluster/restore.pb.h"
#include "messages/result.hpp"

namespace troupe::storage::consul {

// Of Consul's, only the checksums.
messages::result<messages::ArchiveFacts> verify_any_archive(const std::filesystem::path& file);

}  // namespace troupe::storage::consul
