// Durable copies of the state at one moment. A snapshot is a file
// snapshots/<index>-<term>.snapshot: a compacted LMDB file and behind it a footer with its length
// and its SHA-256. It is whole or it is not there: written under another name, synced, renamed. The
// newest two are kept, and any that is being sent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "messages/cluster/raft.pb.h"
#include "storage/data_dir/data_directory.hpp"
#include "storage/lmdb/transaction.hpp"
#include "storage/log/raft_log.hpp"

namespace troupe::storage {

inline constexpr std::size_t snapshots_kept = 2;

struct snapshot_file {
  std::filesystem::path path;
  log_position position;    // the last entry applied in it
  std::uint64_t bytes = 0;  // of the whole file
};

// The bytes in snapshots/, beside one snapshot.
struct snapshot_bytes {
  std::uint64_t own = 0;
  std::uint64_t older = 0;    // that can be removed
  std::uint64_t pinned = 0;   // older, and being sent
  std::uint64_t partial = 0;  // being taken or received
};

// Keeps a snapshot from being removed, until the descriptor is closed.
void pin_snapshot(int descriptor);

class snapshot_store {
 public:
  // Makes the directory and removes what a killed process left half done.
  static messages::result<snapshot_store> open(const data_directory& directory);

  // Copies the state of this moment; safe beside a writer, from any thread, one at a time.
  messages::result<snapshot_file> take(const environment& state) const;
  // Takes over a file that came from another server: checks it, makes it durable, moves it. It
  // counts for nothing until the log was reset to it; promote() or, after a crash, settle() then
  // keeps it.
  messages::result<snapshot_file> adopt(const std::filesystem::path& received) const;
  // Nothing happens to a snapshot that is kept already.
  messages::result<snapshot_file> promote(const snapshot_file& adopted) const;
  // Keeps what was adopted if the log was reset to it, else removes it. For the start.
  messages::result<void> settle(messages::log_index log_cut) const;

  // Newest first, by their names alone.
  std::vector<snapshot_file> list() const;
  // The newest whose content is what was written; `rejected` collects why newer ones are not it.
  std::optional<snapshot_file> newest_valid(std::vector<std::string>& rejected) const;
  // Fails if an I/O error may hide an intact snapshot.
  messages::result<void> check_readable() const;
  // Renames a damaged one, so that it is not listed any more.
  void set_aside(const snapshot_file& damaged_file) const;
  snapshot_bytes bytes_beside(messages::log_index index) const;
  // `also_pinned` empties those that are being sent, which frees their space at once.
  void remove_before(messages::log_index index, bool also_pinned) const;
  // Where a file that is being received may be written.
  std::filesystem::path receiving_path() const { return directory_ / "received.tmp"; }

 private:
  explicit snapshot_store(std::filesystem::path directory) : directory_(std::move(directory)) {}
  messages::result<snapshot_file> publish(const std::filesystem::path& temporary,
                                          std::string_view extension) const;
  void remove_old() const;
  std::vector<snapshot_file> list(std::string_view extension) const;

  std::filesystem::path directory_;
};

// SHA-256 of a whole file, in hexadecimal digits.
messages::result<std::string> file_digest(const std::filesystem::path& file);

// Fails with errc::corrupt if the file is not what was written, naming it.
messages::result<void> verify_snapshot(const std::filesystem::path& file);
// The next two need a verified file, and their memory does not grow with it.
// Makes an LMDB file of it.
messages::result<void> copy_snapshot(const std::filesystem::path& file,
                                     const std::filesystem::path& to);
// Replaces every row of an open state by the snapshot's. Readers see the change at one commit, in
// whose transaction `before_visible` runs.
messages::result<void> load_snapshot(const std::filesystem::path& file, environment& into,
                                     const std::function<void(write_transaction&)>& before_visible);

}  // namespace troupe::storage
