#include "deploy/agent/migrate/cutover/server_data.hpp"

#include <cstdlib>
#include <vector>

#include "deploy/agent/migrate/export/export_files.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent::migrate {

namespace {

namespace fs = std::filesystem;
using messages::errc;
using messages::failure;
using messages::result;

result<void> remove_tree(const fs::path& path) {
  std::error_code error;
  fs::remove_all(path, error);
  return error ? storage::file_failure(error.value(), "removing", path)
               : storage::sync_directory(path.parent_path());
}

result<std::vector<fs::path>> entries_of(const fs::path& folder) {
  std::vector<fs::path> all;
  std::error_code error;
  for (fs::directory_iterator each(folder, error), end; !error && each != end;
       each.increment(error))
    all.push_back(each->path());
  if (error)
    return storage::file_failure(error.value(), "reading", folder);
  return all;
}

result<storage::data_directory> lock_data_directory(const fs::path& path) {
  auto directory = storage::data_directory::open(path);
  if (const auto owned = directory ? adopt_owner(path / "lock") : directory.error(); !owned)
    return owned.error();
  return directory;
}

}  // namespace

bool has_troupe_cluster(const fs::path& data_dir) {
  std::error_code error;
  return fs::exists(data_dir / "cluster-id", error) || error;
}

result<fs::path> find_consul_state(const fs::path& data_dir) {
  const auto entries = entries_of(data_dir);
  if (!entries)
    return entries.error();
  if (has_troupe_cluster(data_dir))
    return failure{errc::conflict,
                   "troupe has formed a cluster here, and may have later writes than Consul. "
                   "Finish the move, and then move back"};
  if (std::error_code ignored; fs::is_directory(data_dir / "raft", ignored))
    return data_dir / "raft";
  // Up to 0.13.0, each attempt took the next number.
  constexpr std::string_view prefix = "consul-raft-";
  std::pair<long, fs::path> latest;
  for (const auto& each : *entries) {
    if (const auto name = each.filename().string(); name.starts_with(prefix))
      latest = std::max(latest, {std::strtol(name.c_str() + prefix.size(), nullptr, 10), each});
  }
  if (latest.second.empty())
    return failure{errc::not_found, data_dir.string() + " has no state of a Consul server"};
  return latest.second;
}

result<void> restore_consul_state(const fs::path& data_dir) {
  const auto raft = data_dir / "raft";
  if (const auto found = find_consul_state(data_dir); !found || *found == raft)
    return found ? result<void>() : found.error();
  const auto directory = lock_data_directory(data_dir);
  const auto state = directory ? find_consul_state(data_dir) : directory.error();
  if (!state)
    return state.error();
  // Without a cluster these hold nothing, but the next attempt would go on with an import. The time
  // in server_metadata.json would keep Consul from starting after a week.
  for (const auto& each :
       {data_dir / "import-requested", directory->state_marker(), directory->state(),
        directory->snapshots(), directory->log(), data_dir / "server_metadata.json", raft}) {
    if (auto removed = remove_tree(each); !removed)
      return removed;
  }
  return move_durably(*state, raft);
}

result<void> restore_troupe_state(const fs::path& data_dir, const fs::path& aside) {
  const auto directory = lock_data_directory(data_dir);
  auto done = directory ? remove_tree(data_dir / "raft.tmp") : directory.error();
  std::error_code ignored;
  if (done && fs::is_directory(data_dir / "raft", ignored))
    done = remove_tree(data_dir / "raft");
  if (!done || !fs::exists(aside, ignored))
    return done;
  const auto entries = entries_of(aside);
  if (!entries)
    return entries.error();
  for (const auto& each : *entries)
    done = done ? move_durably(each, data_dir / each.filename()) : done;
  return done ? remove_tree(aside) : done;
}

}  // namespace troupe::agent::migrate
