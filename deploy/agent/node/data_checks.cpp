#include "deploy/agent/node/data_checks.hpp"

#include <cerrno>
#include <system_error>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

#include "actors/acl/kept_tokens.hpp"
#include "actors/agent/registry/consul_files.hpp"
#include "actors/system/text_file.hpp"
#include "deploy/agent/node/gossip_pools.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace {

namespace fs = std::filesystem;
using messages::result;

constexpr int read_write = R_OK | W_OK;

// A missing file is created at the start, or the running agent has just removed it.
result<void> check_file_access(const fs::path& file, int mode) {
  if (::faccessat(AT_FDCWD, file.c_str(), mode, AT_EACCESS) == 0 || errno == ENOENT)
    return {};
  return storage::file_failure(errno, "opening", file);
}

// The files of `folder` with this extension, if each can be opened in this mode.
result<std::vector<fs::path>> accessible_files(const fs::path& folder, const char* extension,
                                               int mode) {
  std::vector<fs::path> files;
  std::error_code error;
  for (fs::directory_iterator each(folder, error), end; each != end; each.increment(error)) {
    if (std::error_code ignored;
        each->is_directory(ignored) || each->path().extension() != extension)
      continue;
    if (auto allowed = check_file_access(files.emplace_back(each->path()), mode); !allowed)
      return allowed.error();
  }
  if (error && error != std::errc::no_such_file_or_directory)
    return storage::file_failure(error.value(), "listing", folder);
  return files;
}

template <class Value>
result<void> outcome_of(const result<Value>& found) {
  return found ? result<void>() : found.error();
}

}  // namespace

result<void> check_data_files(const agent_config& config) {
  const fs::path root = config.data_dir;
  if (root.empty())
    return {};
  std::vector checks{check_file_access(root / "lock", read_write),
                     outcome_of(known_node_id(config, root)), gossip_pools::check_files(config),
                     outcome_of(accessible_files(root / "services", "", R_OK)),
                     outcome_of(accessible_files(root / "checks", "", R_OK))};
  if (actors::agent_tokens tokens; config.acl.enable_token_persistence)
    checks.push_back(actors::tokens::keep_tokens(tokens, root / "acl-tokens.json"));
  if (config.server) {
    for (const char* name : {"cluster-id", "state.trusted"})
      checks.push_back(check_file_access(root / name, R_OK));
    for (const char* name : {"log/data.mdb", "log/end", "state/data.mdb"})
      checks.push_back(check_file_access(root / name, read_write));
    checks.push_back(outcome_of(accessible_files(root / "log", ".segment", read_write)));
  }
  for (const auto& check : checks) {
    if (!check)
      return check;
  }
  return {};
}

result<std::set<std::string>> stored_service_ids(const fs::path& data_dir) {
  std::set<std::string> ids;
  if (data_dir.empty())
    return ids;
  const auto files = accessible_files(data_dir / "services", "", R_OK);
  if (!files)
    return files.error();
  for (const auto& path : *files) {
    const auto text = actors::read_file(path);
    // The start skips a damaged file too.
    if (const auto file = actors::parse_service_file(text ? *text : "")) {
      const auto& service = file->kept.service();
      ids.insert({service.id(), service.connect().sidecar_service().id()});
    }
  }
  return ids;
}

}  // namespace troupe::agent
