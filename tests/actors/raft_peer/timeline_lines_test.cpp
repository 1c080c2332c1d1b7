#include "actors/raft_peer/timeline_lines.hpp"

#include <gtest/gtest.h>

#include "messages/limits/timeline.hpp"

namespace troupe::actors::raft::timeline_lines_cases {
namespace {

using namespace std::chrono_literals;
using time_point = timeline_lines::time_point;
using texts = std::vector<std::string>;

constexpr std::int64_t noon = 1'800'000'000'000'000'000;

messages::TimelineEntry entry_at(std::uint64_t index, const std::string& text = "") {
  messages::TimelineEntry entry;
  entry.set_index(index);
  entry.set_time(noon);
  entry.set_kind("member");
  entry.set_node("n1");
  entry.set_now("failed");
  entry.set_text(text);
  return entry;
}

TEST(timeline_lines, tell_what_is_new_with_its_cause) {
  timeline_lines lines(7);
  EXPECT_EQ(lines.of({entry_at(7), entry_at(8, "lost\nfor good")}, time_point(), noon),
            texts{"timeline: member n1: failed: lost for good"});
}

TEST(timeline_lines, keep_to_themselves_what_a_check_put_out) {
  auto check = entry_at(1, "HTTP GET http://10.0.0.1/?token=secret: 500");
  check.set_kind("check");
  check.set_check_id("http");
  EXPECT_EQ(timeline_lines().of({check}, time_point(), noon),
            texts{"timeline: check http on n1: failed"});
}

TEST(timeline_lines, say_when_it_was_if_that_is_long_ago) {
  timeline_lines lines;
  EXPECT_EQ(lines.of({entry_at(1)}, time_point(), noon + 11'000'000'000),
            texts{"timeline: member n1: failed (at 2027-01-15T08:00:00Z)"});
}

TEST(timeline_lines, are_no_more_a_second_than_can_be_read) {
  constexpr std::size_t most = messages::limits::timeline_lines_per_second;
  timeline_lines lines;
  const std::vector flood(most + 50, entry_at(1));
  const auto first = lines.of(flood, time_point(), noon);
  ASSERT_EQ(first.size(), most + 1);
  EXPECT_EQ(first.back(),
            "timeline: log rate limit reached; see `troupe timeline` for all entries");
  EXPECT_EQ(lines.of(flood, time_point() + 900ms, noon), texts{});
  EXPECT_EQ(lines.of({entry_at(1)}, time_point() + 1s, noon).size(), 1U);
}

}  // namespace
}  // namespace troupe::actors::raft::timeline_lines_cases
