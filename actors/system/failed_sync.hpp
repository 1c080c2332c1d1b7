// After a failed fsync the disk's content is unknown, and a retry may report a false success.
#pragma once

#include <filesystem>
#include <string_view>

#include "actors/runtime/fatal.hpp"
#include "messages/error_reason.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::actors {

// Returns any other outcome.
template <class T>
messages::result<T> exit_if_sync_failed(messages::result<T> outcome) {
  if (!outcome && outcome.error().reason == messages::error_reason::sync_failed)
    fatal(outcome.error().detail + "; check the disk, then start the agent again");
  return outcome;
}

// Returns `outcome`. A failure is a condition, until a write to the same folder succeeds.
messages::result<void> report_write(const std::filesystem::path& file,
                                    messages::result<void> outcome);

// For the files of a running agent.
inline messages::result<void> persist_file(const std::filesystem::path& file,
                                           std::string_view content) {
  return report_write(file, exit_if_sync_failed(storage::write_durably(file, content)));
}

}  // namespace troupe::actors
