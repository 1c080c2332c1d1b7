#include "deploy/agent/enrollment/bootstrap_marker.hpp"

#include <system_error>

#include "actors/system/failed_sync.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace fs = std::filesystem;
using messages::result;

result<void> write_bootstrap_marker(const fs::path& folder) {
  return storage::write_durably(
      folder / bootstrap_marker_name,
      "# Lets this server bootstrap a new datacenter. The agent deletes this file.\n");
}

result<bool> claim_bootstrap_marker(const agent_config& config) {
  std::error_code ignored;
  for (const auto& path : config.config_paths) {
    const auto given = fs::absolute(path, ignored);
    const auto folder = fs::is_directory(given, ignored) ? given : given.parent_path();
    if (!fs::exists(folder / bootstrap_marker_name, ignored) ||
        fs::equivalent(folder, config.data_dir, ignored))
      continue;
    // In this order: a crash in between must not leave two markers.
    auto moved = remove_bootstrap_marker(folder);
    if (moved)
      moved = write_bootstrap_marker(config.data_dir);
    if (!moved)
      return moved.error();
  }
  return fs::exists(fs::path(config.data_dir) / bootstrap_marker_name, ignored);
}

result<void> remove_bootstrap_marker(const fs::path& folder) {
  const auto marker = folder / bootstrap_marker_name;
  std::error_code why;
  if (!fs::exists(marker, why))
    return {};
  if (fs::remove(marker, why); why)
    return storage::file_failure(why.value(), "removing", marker);
  return actors::exit_if_sync_failed(storage::sync_directory(folder));
}

}  // namespace troupe::agent
