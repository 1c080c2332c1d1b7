// A private copy of a stopped server's data. Opening a log or a state changes it, and the original
// may be the last one that is left.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>

#include "messages/result.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/data_dir/server_storage.hpp"

namespace troupe::storage {

class working_copy {
 public:
  // Copies into a new folder under `parent`, which is removed with the object.
  static messages::result<std::unique_ptr<working_copy>> make(const data_directory& original,
                                                              const std::filesystem::path& parent);
  explicit working_copy(std::filesystem::path folder) : folder_(std::move(folder)) {}
  working_copy(const working_copy&) = delete;
  working_copy& operator=(const working_copy&) = delete;
  ~working_copy();

  // Fails where a server would have to refetch its data.
  messages::result<void> open();
  // Instead of open(): the verified state or else the newest intact snapshot, without the log.
  messages::result<void> open_without_log();
  // After open(): applies the rest of the log, including entries not known to be committed.
  messages::result<void> apply_log();

  const server_storage& server() const { return server_; }

 private:
  std::filesystem::path folder_;
  std::optional<data_directory> directory_;
  server_storage server_;
};

}  // namespace troupe::storage
