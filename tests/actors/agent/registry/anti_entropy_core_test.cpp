#include "actors/agent/registry/anti_entropy_core.hpp"

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

class anti_entropy_test : public testing::Test {
 protected:
  using time_point = anti_entropy_core::time_point;

  void read_once() {
    ASSERT_TRUE(core.take_output(now).read_catalog);
    core.on_catalog(true, 1, now);
    const auto duties = core.take_output(now);
    ASSERT_TRUE(duties.send_changes);
    ASSERT_TRUE(duties.watch_catalog);
    core.on_sent(send_outcome::done, now);
  }
  bool nothing_to_do() {
    const auto duties = core.take_output(now);
    return !duties.read_catalog && !duties.send_changes && !duties.watch_catalog;
  }
  // Until something is to be done.
  anti_entropy_duties next() {
    now = std::max(now, core.next_deadline());
    return core.take_output(now);
  }

  std::mt19937_64 random{3};
  time_point now{};
  anti_entropy_core core{{}, random, now};
};

TEST_F(anti_entropy_test, compares_at_once_and_then_every_one_to_two_intervals) {
  read_once();
  EXPECT_TRUE(nothing_to_do());
  EXPECT_GE(core.next_deadline(), now + 60s);
  EXPECT_LE(core.next_deadline(), now + 120s);
  now = core.next_deadline();
  EXPECT_TRUE(core.take_output(now).read_catalog);
}

TEST_F(anti_entropy_test, sends_a_change_at_once_and_later_ones_together) {
  read_once();
  core.on_local_change();
  EXPECT_TRUE(core.take_output(now).send_changes);
  core.on_local_change();
  core.on_local_change();
  EXPECT_TRUE(nothing_to_do()) << "one round at a time";
  core.on_sent(send_outcome::done, now);
  EXPECT_TRUE(core.take_output(now).send_changes);
  core.on_sent(send_outcome::done, now);
  EXPECT_TRUE(nothing_to_do());
}

// The commands change nothing when they are carried out twice, so nobody has to look first.
TEST_F(anti_entropy_test, what_was_not_sent_is_sent_again_soon_then_ever_later) {
  read_once();
  core.on_local_change();
  ASSERT_TRUE(core.take_output(now).send_changes);
  std::chrono::nanoseconds pause = 500ms;
  for (int i = 0; i < 5; ++i) {
    core.on_sent(send_outcome::failed, now);
    EXPECT_FALSE(core.reaches_catalog());
    EXPECT_TRUE(nothing_to_do());
    EXPECT_GE(core.next_deadline(), now + pause);
    EXPECT_LE(core.next_deadline(), now + 2 * pause);
    ASSERT_TRUE(next().send_changes);
    pause *= 2;
  }
  core.on_sent(send_outcome::done, now);
  EXPECT_TRUE(core.reaches_catalog());
  EXPECT_TRUE(nothing_to_do());
}

TEST_F(anti_entropy_test, the_backoff_stays_short_without_a_leader) {
  read_once();
  core.on_local_change();
  ASSERT_TRUE(core.take_output(now).send_changes);
  for (int i = 0; i < 10; ++i) {
    core.on_no_leader();
    core.on_sent(send_outcome::failed, now);
    EXPECT_FALSE(core.reaches_catalog());
    EXPECT_GE(core.next_deadline(), now + 500ms);
    EXPECT_LE(core.next_deadline(), now + 2s);
    ASSERT_TRUE(next().send_changes);
  }
}

TEST_F(anti_entropy_test, a_failure_holds_up_no_change_that_came_meanwhile) {
  read_once();
  core.on_local_change();
  ASSERT_TRUE(core.take_output(now).send_changes);
  core.on_local_change();
  core.on_sent(send_outcome::failed, now);
  EXPECT_TRUE(core.take_output(now).send_changes);
  core.on_sent(send_outcome::failed, now);
  EXPECT_TRUE(nothing_to_do()) << "it is not tried again and again";
}

TEST_F(anti_entropy_test, looks_for_the_first_server_ever_more_seldom) {
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(core.take_output(now).read_catalog);
    core.on_catalog(false, 1, now);
    EXPECT_LE(core.next_deadline(), now + 30s);
    now = core.next_deadline();
  }
  EXPECT_GT(now, time_point{} + 60s);
}

TEST_F(anti_entropy_test, compares_at_once_when_others_change_its_rows_or_servers_come_back) {
  read_once();
  core.on_watched(false, 1, now);
  ASSERT_TRUE(core.take_output(now).watch_catalog);
  EXPECT_TRUE(nothing_to_do());
  core.on_watched(true, 1, now);
  EXPECT_TRUE(core.take_output(now).read_catalog);
  core.on_catalog(true, 1, now);
  ASSERT_TRUE(core.take_output(now).send_changes);
  core.on_sent(send_outcome::done, now);
  core.on_unwatched(now);
  const auto lost = now;
  EXPECT_TRUE(next().read_catalog);
  EXPECT_LE(now, lost + 1s);
  EXPECT_FALSE(core.take_output(now).watch_catalog) << "the comparison says from which index on";
}

TEST_F(anti_entropy_test, compares_again_after_a_change_that_was_reported_during_a_read) {
  read_once();
  ASSERT_TRUE(next().read_catalog);
  core.on_watched(true, 1, now);
  core.on_catalog(true, 1, now);
  ASSERT_TRUE(core.take_output(now).read_catalog);
  core.on_catalog(true, 1, now);
  EXPECT_TRUE(core.take_output(now).send_changes);
}

TEST_F(anti_entropy_test, looks_again_when_a_change_does_not_fit_the_catalog) {
  read_once();
  core.on_local_change();
  ASSERT_TRUE(core.take_output(now).send_changes);
  core.on_sent(send_outcome::refused, now);
  EXPECT_TRUE(core.take_output(now).read_catalog);
}

// As the name of a node whose earlier run is not known to be gone yet.
TEST_F(anti_entropy_test, what_is_refused_again_and_again_is_tried_ever_later_but_news_at_once) {
  read_once();
  core.on_local_change();
  ASSERT_TRUE(core.take_output(now).send_changes);
  const auto began = now;
  int comparisons = 0;
  while (now < began + 10s) {
    core.on_sent(send_outcome::refused, now += 1ms);
    ASSERT_TRUE(next().read_catalog);
    ++comparisons;
    core.on_catalog(true, 1, now);
    ASSERT_TRUE(next().send_changes);
  }
  EXPECT_GE(comparisons, 4);
  EXPECT_LE(comparisons, 7);
  core.on_sent(send_outcome::refused, now);
  core.on_watched(true, 1, now);
  EXPECT_TRUE(core.take_output(now).read_catalog);
}

// Two that both hold a row for theirs would write it in turn for ever.
TEST_F(anti_entropy_test, a_quarrel_about_a_row_costs_a_comparison_an_interval) {
  read_once();
  const auto began = now;
  int comparisons = 0;
  while (now < began + 1h) {
    const auto duties = next();
    if (duties.watch_catalog)
      core.on_watched(true, 1, now += 1ms);
    if (duties.read_catalog) {
      ++comparisons;
      core.on_catalog(true, 1, now += 1ms);
    }
    if (duties.send_changes)
      core.on_sent(send_outcome::done, now += 1ms);
  }
  EXPECT_LE(comparisons, 60 + 12);
  EXPECT_GE(comparisons, 30);
}

TEST_F(anti_entropy_test, in_a_busy_catalog_it_watches_once_in_one_or_two_seconds) {
  read_once();
  int watches = 0;
  for (const auto end = now + 60s; now < end;) {
    core.on_watched(false, 1, now += 1ms);
    const auto duties = next();
    if (duties.read_catalog)
      break;
    watches += duties.watch_catalog ? 1 : 0;
  }
  EXPECT_GE(watches, 30);
  EXPECT_LE(watches, 65);
}

TEST(anti_entropy_scale, grows_by_one_with_each_doubling_beyond_128) {
  for (const auto& [nodes, scale] : std::vector<std::pair<std::size_t, int>>{
           {0, 1}, {1, 1}, {128, 1}, {129, 2}, {256, 2}, {257, 3}, {512, 3}, {8192, 7}})
    EXPECT_EQ(anti_entropy_scale(nodes), scale) << nodes;
}

TEST_F(anti_entropy_test, retries_denied_items_with_backoff_and_one_comparison) {
  read_once();
  core.on_denied(1, now);
  ASSERT_TRUE(next().read_catalog);
  core.on_catalog(true, 1, now);
  EXPECT_FALSE(next().retry_denied);
  core.on_sent(send_outcome::done, now);
  for (const auto pause : {500ms, 1000ms, 2000ms, 4000ms}) {
    const auto before = now;
    ASSERT_TRUE(next().retry_denied);
    EXPECT_GE(now - before, pause);
    EXPECT_LE(now - before, 2 * pause);
    core.on_denied(1, now);
    core.on_sent(send_outcome::done, now);
  }
  core.on_tokens_changed();
  ASSERT_TRUE(core.take_output(now).read_catalog);
  core.on_catalog(true, 1, now);
  EXPECT_TRUE(core.take_output(now).retry_denied);
}

}  // namespace
}  // namespace troupe::actors
