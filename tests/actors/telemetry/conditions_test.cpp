#include "actors/telemetry/conditions.hpp"

#include <gtest/gtest.h>

#include "actors/rpc/condition_kinds.hpp"
#include "actors/rpc/follower.hpp"
#include "actors/telemetry/condition_kinds.hpp"
#include "actors/telemetry/outcome_tracker.hpp"

namespace troupe::actors::condition_cases {
namespace {

using namespace std::chrono_literals;

bool is_raised(const std::string& cause) {
  return std::ranges::any_of(process_conditions().current(),
                             [&](const auto& each) { return each.cause.ends_with(cause); });
}

TEST(conditions, end_when_cleared_released_or_expired) {
  const condition sample{
      .kind = condition_kinds::task, .subject = "sample", .title = "t", .cause = "sample"};
  process_conditions().raise(sample, until_cleared);
  EXPECT_TRUE(is_raised("sample"));
  process_conditions().clear(condition_kinds::task, "sample");
  EXPECT_FALSE(is_raised("sample"));
  auto held = process_conditions().hold({sample});
  EXPECT_TRUE(is_raised("sample"));
  held = process_conditions().hold({sample}, 0s);
  process_conditions().raise(sample, 0s);
  EXPECT_FALSE(is_raised("sample"));
}

TEST(conditions, a_follower_and_a_backoff_report_repeated_failures_by_default) {
  const messages::failure why{messages::errc::failed, "a new feature"};
  std::optional<follower<>> following(std::in_place);
  for (const bool recovers : {true, false}) {
    following->on_failure(why, {});
    EXPECT_FALSE(is_raised(why.detail));
    following->on_failure(why, {});
    EXPECT_TRUE(is_raised(why.detail));
    if (recovers)
      following->on_response({});
  }
  following.reset();
  EXPECT_FALSE(is_raised(why.detail));
  failure_streak failures;
  const backoff retry{1s, 8s, 0};
  EXPECT_EQ(retry.delay(failures, "Task", why, 0), 1s);
  EXPECT_EQ(retry.delay(failures, "Task", why, 0), 2s);
  EXPECT_TRUE(is_raised(why.detail));
}

TEST(conditions, only_lasting_failures_of_one_class_count) {
  outcome_tracker tracker;
  const auto fails = [&](std::chrono::seconds at) {
    tracker.on_failure("write", {.kind = condition_kinds::rpc, .title = "t", .cause = "tracked"},
                       outcome_tracker::time_point(at));
    return is_raised("tracked");
  };
  EXPECT_FALSE(fails(0s));
  EXPECT_FALSE(fails(100s));
  EXPECT_FALSE(fails(104s));
  tracker.on_success("read", outcome_tracker::time_point(104s));
  EXPECT_TRUE(fails(105s));
  tracker.on_success("write", outcome_tracker::time_point(106s));
  EXPECT_FALSE(tracker.has_failures());
  EXPECT_FALSE(fails(107s));
}

}  // namespace
}  // namespace troupe::actors::condition_cases
