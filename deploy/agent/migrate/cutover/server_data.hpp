// Takes back what a move has done to a stopped server's data directory. Each can be repeated.
#pragma once

#include <filesystem>
#include <string>

#include "messages/result.hpp"

namespace troupe::agent::migrate {

// Whether troupe has imported a snapshot or joined a cluster there.
bool has_troupe_cluster(const std::filesystem::path& data_dir);

// The folder of Consul's latest state, which may be in place already. Fails if troupe may have
// later writes.
messages::result<std::filesystem::path> find_consul_state(const std::filesystem::path& data_dir);
messages::result<void> restore_consul_state(const std::filesystem::path& data_dir);

// `aside` is where an export has moved troupe's state. Only if Consul has had no leader since.
messages::result<void> restore_troupe_state(const std::filesystem::path& data_dir,
                                            const std::filesystem::path& aside);

}  // namespace troupe::agent::migrate
