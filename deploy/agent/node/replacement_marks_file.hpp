// Stores which dead hosts a server knows to be replaced, so that a restart of all servers does not
// list them again. One call at a time.
#pragma once

#include <filesystem>
#include <memory>

#include "messages/cluster/history.hpp"
#include "messages/problems/problems.pb.h"

namespace troupe::agent {

class replacement_marks_file {
 public:
  using marks = std::shared_ptr<const messages::ReplacementMarks>;

  explicit replacement_marks_file(const std::filesystem::path& data_dir)
      : file_(data_dir / "replaced-hosts") {}

  // Marks are log indexes, so those of another history would hide failures. They are ignored.
  marks load(messages::history_id history) const;
  bool is_due(messages::history_id history, const marks& current) const;
  // It may block.
  void save(messages::history_id history, const marks& current);

 private:
  std::filesystem::path file_;
  messages::history_id saved_history_;
  std::uint64_t saved_version_ = 0;
};

}  // namespace troupe::agent
