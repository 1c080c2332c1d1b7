// Stores what a node has seen of each datacenter, so that a restart lets neither an outdated server
// undo a revocation, nor another cluster take the node. One call at a time.
#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "actors/runtime/seen_state.hpp"

namespace troupe::agent {

class seen_state_files {
 public:
  seen_state_files(std::filesystem::path data_dir, std::string datacenter);

  void load(actors::seen_state& into);
  // Writes what has changed, or with `all` everything. It may block.
  void save(const actors::seen_state& from, bool all);

 private:
  std::filesystem::path file_of(const std::string& datacenter) const;

  std::filesystem::path data_dir_;
  std::string datacenter_;
  std::map<std::string, actors::history::memory> saved_;
  bool has_failed_ = false;
};

}  // namespace troupe::agent
