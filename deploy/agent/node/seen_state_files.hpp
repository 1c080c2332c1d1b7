// Stores what a node has seen of each datacenter, so that a restart lets neither an outdated server
// undo a revocation, nor another cluster take the node. One call at a time.
#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "actors/cluster_view/seen_state.hpp"
#include "messages/result.hpp"
#include "storage/data_dir/checked_file.hpp"

namespace troupe::agent {

// Whether a server stopped before its own state had caught up with one that it forwarded reads to.
bool has_served_newer_state(const std::filesystem::path& data_dir);

// For a new node ID, as on a host that was made from an image.
messages::result<void> remove_seen_state(const std::filesystem::path& data_dir);

class seen_state_files {
 public:
  seen_state_files(std::filesystem::path data_dir, std::string datacenter, std::string node_id);

  void load(actors::seen_state& into);
  // Whether save() or save_marker() has work. It does not block. `server` is null on a client.
  bool is_due(const actors::seen_state& from, const actors::leadership* server);
  // Writes what has changed, or with `all` everything. It may block.
  void save(const actors::seen_state& from, bool all);
  // Writes or removes the marker that has_served_newer_state() reads. It may block.
  void save_marker(const actors::leadership& server);

 private:
  std::filesystem::path file_of(const std::string& datacenter) const;
  bool write(const std::filesystem::path& file, const storage::checked_fields& fields);

  std::filesystem::path data_dir_;
  std::string datacenter_;
  std::string node_id_;
  std::map<std::string, actors::history::memory> saved_;
  bool has_marker_;
  bool has_failed_ = false;
};

}  // namespace troupe::agent
