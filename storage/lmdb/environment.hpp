// One LMDB environment: a directory (or a snapshot file, read only), its map and its open tables.
// Knows nothing of what the tables hold (tables.hpp) nor how they are read (transaction.hpp).
//
// May be used from several threads: LMDB has many readers and one writer at a time. A transaction
// belongs to one thread at a time and must end before its environment.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "messages/result.hpp"

struct MDB_env;

namespace troupe::storage {

enum class durability {
  every_commit,  // a commit that succeeded survives a power cut
  process_only,  // it survives the end of the process, not of the machine
};

struct environment_options {
  std::filesystem::path path;  // a directory, made if it is not there; a file if read_only_file
  std::size_t map_bytes = 0;
  durability sync = durability::every_commit;
  std::span<const char* const> tables;  // a table's slot is its place in this list
  bool read_only_file = false;
  // Each table but the first has another one beside it: see table_set.
  bool paired = false;
  // One thread uses it at a time, and no other process: there is no lock file, which a full disk
  // would have no space for.
  bool unshared = false;
};

class environment;
class write_journal;

// The tables of an environment by their slots. Where they are paired there are two sets, which
// share the first table. One is in use; the other is for what will take its place, at one commit.
class table_set {
 public:
  // Unset: a read-only file has no such table.
  std::optional<unsigned> table(std::size_t slot) const { return tables_[slot]; }
  const std::filesystem::path& path() const;
  MDB_env* handle() const;
  const environment& home() const { return *home_; }
  const table_set& other() const;
  unsigned number() const { return number_; }

 private:
  friend class environment;

  const environment* home_ = nullptr;
  unsigned number_ = 0;
  std::vector<std::optional<unsigned>> tables_;
};

class environment {
 public:
  // Fails with errc::corrupt (not one of our files, cut short, another version) or errc::io (no
  // permission, no space), naming the file.
  static messages::result<std::unique_ptr<environment>> open(const environment_options& options);

  environment(const environment&) = delete;
  environment& operator=(const environment&) = delete;
  ~environment();

  // Makes everything committed durable, whatever the durability of its commits.
  messages::result<void> sync();
  // Writes a compacted copy of one moment's state; may run beside a writer.
  messages::result<void> copy_to(int file_descriptor) const;

  MDB_env* handle() const { return env_; }
  const std::filesystem::path& path() const { return path_; }
  write_journal& journal() const { return *journal_; }

  // The set in use at the moment that a transaction sees, which LMDB numbers.
  const table_set& seen_by(std::size_t transaction) const;
  const table_set& set(unsigned number) const { return sets_.at(number); }
  // From that transaction's commit on, which must follow or the process end.
  void use(unsigned set, std::size_t from_transaction) const;

 private:
  environment(MDB_env* env, std::filesystem::path path, std::size_t tables);

  int open_file(const environment_options& options);
  int open_tables(const environment_options& options);
  messages::result<void> fill_to_last_page() const;

  MDB_env* env_;
  std::filesystem::path path_;
  std::unique_ptr<write_journal> journal_;
  std::array<table_set, 2> sets_;
  // The last change of sets: its transaction's number, and in the lowest bit the set since then.
  mutable std::atomic<std::uint64_t> in_use_{0};
};

inline const std::filesystem::path& table_set::path() const {
  return home_->path();
}
inline MDB_env* table_set::handle() const {
  return home_->handle();
}
inline const table_set& table_set::other() const {
  return home_->set(1 - number_);
}

// What an LMDB or errno code means, e.g. "writing /data/log: no space left on the disk".
messages::failure lmdb_failure(int code, std::string_view doing, const std::filesystem::path& path);

}  // namespace troupe::storage
