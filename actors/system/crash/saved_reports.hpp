// The crash reports in a data directory: crashes/UNIX_TIME-PID.new, renamed to .txt once logged.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::actors::crash {

inline constexpr std::size_t report_capacity = std::size_t{256} << 10;

// From now on a crash is saved there. Deletes all but the five newest reports.
void save_reports_in(const std::filesystem::path& data_dir);
// And also there, where nothing is deleted. At most once.
void copy_reports_to(const std::filesystem::path& directory);
// Async-signal-safe.
void save_report(std::string_view text);

void log_new_reports();
// Newest first.
messages::result<std::string> read_saved_reports();

}  // namespace troupe::actors::crash
