// The folder of a schedule: a saved state stands in it whole, or not at all.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "actors/cluster/snapshots/snapshot_store.hpp"

namespace troupe::actors::snapshots {

// Fills a file by `write`, makes it durable and reads it back whole. If any of that fails, the file
// is gone again.
messages::result<messages::ArchiveFacts> write_and_verify(const std::filesystem::path& file,
                                                          const fill_file& write);

class snapshot_folder final : public snapshot_store {
 public:
  explicit snapshot_folder(std::filesystem::path path) : path_(std::move(path)) {}

  messages::result<saved> save(const fill_file& write, const std::string& datacenter,
                               std::int64_t unix_now_s) override;
  // Regular files only: the schedule makes neither links nor directories.
  messages::result<std::vector<std::string>> names() override;
  messages::result<void> remove(const std::string& name) override;
  std::string place_of(const std::string& name) const override { return (path_ / name).string(); }

 private:
  std::filesystem::path path_;
};

}  // namespace troupe::actors::snapshots
