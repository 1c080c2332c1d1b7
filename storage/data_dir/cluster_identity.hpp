// Which cluster a server belongs to. It has a file of its own because it is needed exactly when the
// log and the state are lost or damaged.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "messages/result.hpp"

namespace troupe::storage {

struct cluster_identity {
  std::uint64_t id = 0;  // random; 0: none yet
  // Changes with each quorum recovery: see messages/cluster/history.hpp.
  std::uint32_t generation = 0;
  std::uint64_t recovery_index = 0;  // of the log entry that the last recovery here appended
  bool has_other_voters = false;     // so its data can be fetched again

  bool operator==(const cluster_identity&) const = default;
};

// Unset: empty or damaged.
std::optional<cluster_identity> parse_cluster_identity(const std::string& text);
messages::result<void> write_cluster_identity(const std::filesystem::path& file,
                                              const cluster_identity& identity);

}  // namespace troupe::storage
