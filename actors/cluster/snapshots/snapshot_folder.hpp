// The folder of a schedule: a saved state stands in it whole, or not at all.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "actors/cluster/snapshots/snapshot_filter.hpp"
#include "actors/cluster/snapshots/snapshot_store.hpp"

namespace troupe::actors::snapshots {

// Fills a file by `write`, makes it durable and reads it back whole. If any of that fails, the file
// is gone again. With a filter, the file gets only its output, and the input is what is read back.
messages::result<messages::ArchiveFacts> write_and_verify(const std::filesystem::path& file,
                                                          const fill_file& write,
                                                          const snapshot_filter& filter = {});

class snapshot_folder final : public snapshot_store {
 public:
  explicit snapshot_folder(std::filesystem::path path, snapshot_filter filter = {})
      : path_(std::move(path)), filter_(std::move(filter)) {}

  messages::result<saved> save(const fill_file& write, const std::string& datacenter,
                               std::int64_t unix_now_s) override;
  // Regular files only: the schedule makes neither links nor directories.
  messages::result<std::vector<std::string>> names() override;
  messages::result<void> remove(const std::string& name) override;
  std::string place_of(const std::string& name) const override { return (path_ / name).string(); }

 private:
  std::filesystem::path path_;
  snapshot_filter filter_;
};

}  // namespace troupe::actors::snapshots
