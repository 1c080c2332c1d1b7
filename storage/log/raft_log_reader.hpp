// The read half of the Raft log, for any thread: it answers with what was durable when it was
// asked, and keeps no writer waiting. Indexes and terms are in memory; entries are read from their
// files.
//
// A log that cannot be read ends the process: whoever asks cannot go on without the answer.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "storage/log/log_content.hpp"
#include "storage/log/log_view.hpp"

namespace troupe::storage {

// Held for as long as it takes to look something up, never while a file is read or written.
struct shared_log_content {
  std::mutex mutex;
  log_content content;
  std::atomic<std::uint64_t> file_bytes{0};
};

class raft_log_reader final : public log_view {
 public:
  explicit raft_log_reader(std::shared_ptr<shared_log_content> shared)
      : shared_(std::move(shared)) {}

  messages::log_index first_index() const override;
  messages::log_index last_index() const override;
  messages::log_index snapshot_index() const override;
  messages::term snapshot_term() const override;
  std::optional<messages::term> term_at(messages::log_index index) const override;
  std::vector<messages::LogEntry> entries(messages::log_index from, std::size_t count_max,
                                          std::size_t bytes_max) const override;
  messages::HardState hard_state() const;
  // How much stands behind an entry, on the disk.
  std::uint64_t bytes_after(messages::log_index index) const;
  // The size of all segments.
  std::uint64_t file_bytes() const { return shared_->file_bytes; }

 private:
  template <class Query>
  auto ask(Query query) const;

  std::shared_ptr<shared_log_content> shared_;
};

}  // namespace troupe::storage
