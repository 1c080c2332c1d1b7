// The schedule in virtual time, on a store in memory.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "actors/cluster/snapshots/schedule_runner.hpp"

namespace troupe::actors::snapshots::schedule_cases {
namespace {

using namespace std::chrono_literals;
using messages::errc;
using messages::failure;
using messages::result;
using std::chrono::nanoseconds;
using std::chrono::seconds;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr std::int64_t noon = 1'797'854'400;  // 2026-12-21 12:00:00 UTC
constexpr std::int64_t hour = 3600;

// The store, and the clocks, which its calls may advance.
struct world final : snapshot_store {
  seconds elapsed{0};
  std::int64_t wall_offset = noon;
  std::set<std::string> files;
  std::vector<std::int64_t> attempts;  // elapsed seconds at each start of a save
  bool can_save = true;
  bool can_list = true;
  bool can_remove = true;
  bool hides_files = false;
  seconds save_time{0};
  seconds remove_time{0};

  schedule_time now() const { return {elapsed, wall_offset + elapsed.count()}; }

  result<saved> save(const fill_file& /*write*/, const std::string& datacenter,
                     std::int64_t unix_now_s) override {
    attempts.push_back(elapsed.count());
    elapsed += save_time;
    if (!can_save)
      return failure{errc::io, "disk full"};
    const auto name = saved_name(datacenter, unix_now_s, attempts.size());
    files.insert(name);
    return saved{name, {}};
  }
  result<std::vector<std::string>> names() override {
    if (!can_list)
      return failure{errc::io, "list denied"};
    return std::vector<std::string>(hides_files ? files.end() : files.begin(), files.end());
  }
  result<void> remove(const std::string& name) override {
    elapsed += remove_time;
    if (!can_remove)
      return failure{errc::io, "delete denied"};
    files.erase(name);
    return {};
  }
  std::string place_of(const std::string& name) const override { return name; }
};

struct writer {
  explicit writer(const std::shared_ptr<world>& in, keeping rules = {}, nanoseconds interval = 1h)
      : store(in),
        runner({in, interval, rules}, {[in] { return in->now(); }, [this] { return is_stopping; },
                                       [this](schedule_event event, const std::string& text) {
                                         if (event != schedule_event::saved)
                                           problems.push_back(text);
                                       }}) {}

  void step() {
    if (runner.is_due("dc1"))
      runner.save("dc1", nullptr);
  }
  // Up to and including that time.
  void run_until(seconds end) {
    for (int steps = 0; store->elapsed <= end; ++steps) {
      ASSERT_LT(steps, 10'000) << "the schedule spins";
      step();
      const auto next = store->elapsed + std::chrono::ceil<seconds>(runner.next_wait());
      store->elapsed = std::max(store->elapsed, std::min(next, end));
      if (next > end)
        break;
    }
  }

  std::shared_ptr<world> store;
  bool is_stopping = false;
  std::vector<std::string> problems;
  schedule_runner runner;
};

class schedule : public ::testing::Test {
 protected:
  std::shared_ptr<world> store = std::make_shared<world>();
};

TEST_F(schedule, saves_at_once_then_every_interval_and_keeps_the_newest) {
  writer one(store, {.count = 2});
  one.run_until(3h);
  EXPECT_THAT(store->attempts, ElementsAre(0, hour, 2 * hour, 3 * hour));
  EXPECT_THAT(store->files, ElementsAre(saved_name("dc1", noon + 2 * hour, 3),
                                        saved_name("dc1", noon + 3 * hour, 4)));
  EXPECT_EQ(one.runner.core().last_good_unix_s(), noon + 3 * hour);
  EXPECT_THAT(one.problems, IsEmpty());
}

TEST_F(schedule, goes_on_where_another_writer_stopped) {
  store->files = {saved_name("dc1", noon - 600, 1), saved_name("dc2", noon - 1, 1)};
  writer(store).run_until(1h);
  writer(store).run_until(2h);
  EXPECT_THAT(store->attempts, ElementsAre(3000, 3000 + hour));
}

TEST_F(schedule, two_writers_share_the_work) {
  writer one(store);
  writer two(store);
  for (; store->elapsed <= 2h; store->elapsed += 10min) {
    one.step();
    two.step();
  }
  EXPECT_THAT(store->attempts, ElementsAre(0, hour, 2 * hour));
}

TEST_F(schedule, does_not_loop_when_the_listing_hides_its_files) {
  store->hides_files = true;
  writer one(store, {.count = 2});
  one.run_until(2h);
  EXPECT_THAT(store->attempts, ElementsAre(0, hour, 2 * hour));
  EXPECT_THAT(one.problems, Contains(HasSubstr("does not list")).Times(3));
}

TEST_F(schedule, ignores_keeps_and_reports_a_file_from_the_future) {
  const std::string future = "troupe-dc1-20400101T000000Z-1.snap";
  store->files = {future, "troupe-dc1-99991231T235959Z-1.snap"};
  writer one(store, {.count = 1});
  one.run_until(1h);
  EXPECT_THAT(store->attempts, ElementsAre(0, hour));
  EXPECT_THAT(store->files, ElementsAre(saved_name("dc1", noon + hour, 2), future, ::testing::_));
  EXPECT_EQ(one.runner.core().last_good_unix_s(), noon + hour);
  EXPECT_EQ(one.runner.core().future_dated(), 2U);
  EXPECT_THAT(one.problems, ElementsAre(HasSubstr("2 snapshot(s) dated in the future")));
}

TEST_F(schedule, files_of_a_clock_that_was_ahead_postpone_nothing_when_their_date_comes) {
  for (int i = 1; i < 10; ++i)
    store->files.insert(saved_name("dc1", noon + i * hour / 2, 1));
  writer(store).run_until(3h);
  EXPECT_THAT(store->attempts, ElementsAre(0, hour, 2 * hour, 3 * hour));
}

TEST_F(schedule, saves_with_write_only_access_and_says_so_once) {
  store->can_list = false;
  writer one(store);
  one.run_until(2h);
  EXPECT_THAT(store->attempts, ElementsAre(0, hour, 2 * hour));
  EXPECT_THAT(one.problems, ElementsAre(HasSubstr("saving regardless: list denied")));
}

TEST_F(schedule, reports_each_failed_retention) {
  store->can_remove = false;
  writer one(store, {.count = 1});
  one.run_until(2h);
  store->can_list = false;
  one.run_until(3h);
  EXPECT_THAT(one.problems,
              ElementsAre("1 of 1 old snapshots were not deleted: delete denied",
                          "2 of 2 old snapshots were not deleted: delete denied",
                          HasSubstr("cannot list"), "old snapshots were not deleted: list denied"));
}

TEST_F(schedule, slow_deletions_do_not_delay_the_next_snapshot) {
  for (int i = 1; i <= 100; ++i)
    store->files.insert(saved_name("dc1", noon - i * hour, 1));
  store->remove_time = 1min;
  writer one(store, {.count = 1});
  one.run_until(1h);
  EXPECT_THAT(store->attempts, ElementsAre(0, hour));
  EXPECT_EQ(one.problems.at(0), "95 of 100 old snapshots were not deleted: timed out");
}

TEST_F(schedule, backs_off_and_deletes_nothing_while_saves_fail) {
  store->files = {saved_name("dc1", noon - 9 * hour, 1), saved_name("dc1", noon - 8 * hour, 1)};
  store->can_save = false;
  writer one(store, {.count = 1});
  one.run_until(1830s);
  EXPECT_THAT(store->attempts, ElementsAre(0, 10, 30, 70, 150, 310, 630, 1230, 1830));
  EXPECT_EQ(one.problems.at(1), "disk full; next attempt in 20s");
  EXPECT_EQ(store->files.size(), 2U);
  EXPECT_EQ(one.runner.core().last_good_unix_s(), noon - 8 * hour);
  store->can_save = true;
  one.run_until(1h);
  store->can_save = false;
  one.run_until(2430s + 1h);
  EXPECT_EQ(one.problems.back(), "disk full; next attempt in 10s");
}

TEST_F(schedule, rests_after_a_save_that_outlasts_the_interval) {
  store->save_time = 90s;
  writer(store, {}, 1min).run_until(4min);
  EXPECT_THAT(store->attempts, ElementsAre(0, 120, 240));
}

TEST_F(schedule, bears_the_longest_interval) {
  store->files = {saved_name("dc1", noon - hour, 1)};
  writer one(store, {}, nanoseconds::max());
  one.run_until(48h);
  EXPECT_THAT(store->attempts, IsEmpty());
  EXPECT_EQ(one.runner.next_wait(), 1h);
}

TEST_F(schedule, a_cancellation_is_no_failure) {
  store->can_save = false;
  writer one(store);
  one.is_stopping = true;
  one.step();
  EXPECT_THAT(one.problems, IsEmpty());
}

TEST_F(schedule, keeps_its_pace_and_foreign_files_whatever_the_wall_clock_and_the_listing_do) {
  const std::set<std::string> foreign{"notes.txt", "troupe-dc1-20190101T000000Z-1-keep.snap",
                                      "troupe-dc2-20190101T000000Z-1.snap"};
  for (unsigned seed = 0; seed < 50; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto one_in = [&random](unsigned count) { return random() % count == 0; };
    store = std::make_shared<world>();
    store->files = foreign;
    writer one(store, {.count = 1 + seed % 3, .age = seed % 2 * 2h});
    for (seconds end = 20min; end <= 24h; end += 20min) {
      if (one_in(3))
        store->wall_offset += (static_cast<int>(random() % 201) - 100) * (one_in(4) ? 86'400 : 60);
      store->can_list = !one_in(4);
      store->can_remove = !one_in(4);
      store->hides_files = one_in(4);
      one.run_until(end);
      const auto newest = "-" + std::to_string(store->attempts.size()) + ".snap";
      ASSERT_THAT(store->files, Contains(::testing::EndsWith(newest)));
    }
    EXPECT_THAT(store->files, ::testing::IsSupersetOf(foreign));
    ASSERT_EQ(store->attempts.size(), 25U);
    for (std::size_t i = 0; i < store->attempts.size(); ++i)
      ASSERT_EQ(store->attempts[i], static_cast<std::int64_t>(i) * hour);
  }
}

}  // namespace
}  // namespace troupe::actors::snapshots::schedule_cases
