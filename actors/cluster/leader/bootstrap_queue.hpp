// The entries of config_entries.bootstrap that a leader has yet to create. Pure.
//
// Entries may depend on each other, so the queue is gone through in passes: another one follows
// as long as the last one got further.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "messages/config_entry/config_entry.pb.h"

namespace troupe::actors {

class bootstrap_queue {
 public:
  bootstrap_queue() = default;
  // Protocols come first, then what depends on them.
  explicit bootstrap_queue(std::vector<messages::ConfigEntry> entries);

  // The entry to try now. Null: the attempt is over, and failures() tells of what is left.
  const messages::ConfigEntry* current() const;
  // The current entry exists now, or could not be written.
  void on_exists();
  void on_failed(const std::string& why);
  // Begins another attempt.
  void restart();

  // One line for each entry that is left.
  const std::vector<std::string>& failures() const { return failures_; }
  bool empty() const { return left_.empty(); }
  // Whether an entry is left that restricts connections.
  bool has_restrictions() const;

 private:
  void continue_after_progress();

  std::vector<messages::ConfigEntry> left_;
  std::size_t next_ = 0;
  bool has_progressed_ = false;
  std::vector<std::string> failures_;
};

}  // namespace troupe::actors
