#include "actors/cluster/snapshots/snapshot_filter.hpp"

#include <fstream>

#include <gtest/gtest.h>

#include "tests/support/temporary_directory.hpp"

namespace troupe::actors::snapshots::snapshot_filter_cases {
namespace {

// The error, or else the output's size.
std::string outcome_of(const std::string& command, std::size_t input_bytes) {
  const tests::temporary_directory folder;
  std::ofstream(folder.path() / "in") << std::string(input_bytes, 'a');
  const auto plain = decrypt_snapshot({.command = shell_command(command),
                                       .scratch = folder.path(),
                                       .stall_timeout = std::chrono::seconds{2}},
                                      folder.path() / "in", "-filter");
  if (!plain)
    return plain.error().detail;
  const auto& file = *plain;
  return file ? std::to_string(std::filesystem::file_size(file->path())) : "none";
}

TEST(snapshot_filter, streams_more_than_the_pipes_hold) {
  EXPECT_EQ(outcome_of("head -c 300000 /dev/zero >&2; tr a b", 1'000'000), "1000000");
}

TEST(snapshot_filter, ends_one_that_stalls_or_leaves_a_process_behind) {
  for (const auto* command : {"exec tail -f /dev/null", "tr a b; tail -f /dev/null &"})
    EXPECT_EQ(outcome_of(command, 10), "the filter has made no progress for 2 s");
}

TEST(snapshot_filter, refuses_one_that_stops_reading) {
  EXPECT_EQ(outcome_of("head -c 100 | tr a b", 1'000'000),
            "the filter has not read all of its standard input");
}

}  // namespace
}  // namespace troupe::actors::snapshots::snapshot_filter_cases
