// The Raft log and hard state on disk, in segment files of their own. One call of append() is one
// sync: when it returns well, its entries survive a power cut; when the machine stops before, all
// of them are there at the next start or none. When it fails the disk cannot be trusted any more
// and the process must end: a failed sync is never tried again, and every later call fails
// likewise.
//
// raft_log writes, from one thread. Others take a reader().
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "messages/limits.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/log/entry_list.hpp"
#include "storage/log/log_files.hpp"
#include "storage/log/raft_log_reader.hpp"
#include "storage/log/segment_format.hpp"

namespace troupe::storage {

struct raft_log_options {
  // A segment goes when a snapshot covers all of it.
  std::uint64_t segment_bytes = 16 << 20;
  // Written as zeros ahead of the entries. A sync of what was written before is the quickest there
  // is: the file system has nothing to note of it.
  std::uint64_t prepared_bytes = 1 << 20;
  // What the disk writes completely or not at all.
  std::size_t sector_bytes = 512;
};

class raft_log {
 public:
  // Fails with errc::corrupt if entries are missing or not readable. A log of format 1 is brought
  // to the present one: see log/stored_format.hpp.
  static messages::result<std::unique_ptr<raft_log>> open(const data_directory& directory,
                                                          raft_log_options options = {});
  // Begins a log if there is no segment.
  static messages::result<std::unique_ptr<raft_log>> open(std::shared_ptr<log_files> files,
                                                          raft_log_options options = {});
  ~raft_log();

  // Makes both durable. Entries follow on each other; an entry at an index that is there replaces
  // it and all after it. The first one stands behind what was cut and at most one behind the last.
  messages::result<void> append(entry_list entries,
                                const std::optional<messages::HardState>& hard_state = {});
  // Forgets entries that a durable snapshot covers, but for the `trailing` last of these, or as
  // many as fit into `trailing_bytes`: a follower that is a little behind then needs no snapshot.
  // Nothing happens if that leaves nothing to forget. Works on a full disk.
  messages::result<void> compact(messages::log_index covered, std::uint64_t trailing,
                                 std::uint64_t trailing_bytes = UINT64_MAX);
  // For the next appends. Only whole segments are freed, so a small volume needs small ones.
  void set_segment_bytes(std::uint64_t bytes) {
    options_.segment_bytes = bytes;
    options_.prepared_bytes = bytes / 16;
  }
  // A snapshot from the leader stands for all entries up to its position, whatever was here.
  messages::result<void> reset_to(log_position snapshot);

  const raft_log_reader& view() const { return reader_; }
  messages::HardState hard_state() const { return reader_.hard_state(); }
  raft_log_reader reader() const { return reader_; }
  // What open() has cleared of an interrupted write.
  std::uint64_t torn_bytes() const { return torn_bytes_; }

 private:
  raft_log(std::shared_ptr<log_files> files, raft_log_options options)
      : files_(std::move(files)), options_(options) {}

  messages::result<void> begin_segment();
  messages::result<void> write_batch(std::uint64_t spare);  // left free behind it
  messages::result<void> mark_end(bool is_closed = false);
  messages::result<void> mark_end_durably();
  messages::result<void> make_room(std::uint64_t end);
  messages::result<void> forget(record_kind how, log_position position);
  messages::result<void> remove_covered_segments();
  messages::result<void> count_file_bytes();
  // Of the thread that writes, which needs no lock to read.
  const log_content& content() const { return shared_->content; }

  std::shared_ptr<log_files> files_;
  raft_log_options options_;
  std::shared_ptr<shared_log_content> shared_ = std::make_shared<shared_log_content>();
  raft_log_reader reader_{shared_};

  std::uint64_t segment_ = 0;       // written now; the last one
  std::shared_ptr<log_file> file_;  // its file
  std::uint64_t end_ = 0;           // of its batches
  std::uint64_t room_ = 0;          // its size: zeros from end_ on
  std::uint64_t next_batch_ = 1;    // number
  batch_encoder batch_;             // under way
  messages::result<void> sound_{};  // the first failure
  std::shared_ptr<log_file> end_mark_;
  std::uint64_t torn_bytes_ = 0;
};

}  // namespace troupe::storage
