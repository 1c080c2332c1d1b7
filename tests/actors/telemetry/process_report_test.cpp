#include "actors/telemetry/process_report.hpp"

#include <chrono>

#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::actors {
namespace {

TEST(process_stat, passes_over_any_name) {
  const std::string rest =
      " S 1 7 7 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 9 0 12345 987654 321 18446744073709551615 1\n";
  for (const auto* name : {"(troupe)", "(a ) b)", "()"}) {
    const auto stat = parse_process_stat("42 " + std::string(name) + rest);
    EXPECT_EQ(stat.start_ticks, 12345U) << name;
    EXPECT_EQ(stat.virtual_bytes, 987654U) << name;
    EXPECT_EQ(stat.resident_pages, 321U) << name;
  }
}

TEST(process_stat, of_another_text_is_nothing) {
  for (const auto* text : {"", "42", "42 (a)", "42 (a) S 1 2 3"})
    EXPECT_EQ(parse_process_stat(text).start_ticks, 0U) << text;
}

TEST(process_facts, are_those_of_this_process) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto facts = read_process_facts(std::chrono::nanoseconds(now).count());
  const double now_s = std::chrono::duration<double>(now).count();
  EXPECT_LE(facts.start_unix_s, now_s + 1);
  EXPECT_GT(facts.start_unix_s, now_s - 3600);
  EXPECT_GT(facts.resident_bytes, 100'000U);
  EXPECT_GT(facts.virtual_bytes, facts.resident_bytes);
  EXPECT_GE(facts.open_files_max, facts.open_files);
  const int one_more = ::dup(0);
  EXPECT_EQ(read_process_facts(0).open_files, facts.open_files + 1);
  ::close(one_more);
}

TEST(process_report, has_the_names_of_prometheus_own_libraries) {
  const auto text =
      to_prometheus(process_facts{.cpu_seconds = 1.5, .open_files = 7, .open_files_max = 1024});
  EXPECT_TRUE(text.starts_with(
      "# HELP process_cpu_seconds_total Total user and system CPU time, in seconds.\n# TYPE "
      "process_cpu_seconds_total counter\nprocess_cpu_seconds_total 1.5\n"))
      << text;
  EXPECT_NE(text.find("\nprocess_open_fds 7\n"), std::string::npos) << text;
  EXPECT_NE(text.find("\nprocess_max_fds 1024\n"), std::string::npos) << text;
}

}  // namespace
}  // namespace troupe::actors
