#include "gateway/cli/kv_change/watch_rules.hpp"

#include <optional>
#include <random>

#include <gtest/gtest.h>

namespace troupe::gateway::cli::watch_rules_cases {
namespace {

service_health health_of(std::uint64_t healthy, std::uint64_t failing) {
  return {.registered = healthy + failing, .healthy = healthy, .failing = failing};
}

TEST(service_watch, a_minority_that_failed_before_is_no_outage) {
  service_watch watch("web", health_of(2, 2), {});
  EXPECT_TRUE(watch.observe(health_of(2, 2), true));
  EXPECT_FALSE(watch.observe(health_of(1, 3), false));
  EXPECT_TRUE(watch.calls_for_undo());
}

TEST(service_watch, a_recovery_must_be_whole_and_last) {
  service_watch watch("web", health_of(1, 4), {.tolerated = 1});
  EXPECT_TRUE(watch.observe(health_of(0, 5), false));
  EXPECT_FALSE(service_watch(watch).observe(health_of(3, 2), true));
  EXPECT_TRUE(watch.observe(health_of(4, 1), false));
  EXPECT_FALSE(watch.observe(health_of(3, 2), false));
  EXPECT_FALSE(watch.calls_for_undo());
}

TEST(service_watch, after_an_undo_a_change_stays_only_if_it_has_helped) {
  for (const std::uint64_t healthy : {0, 2}) {
    service_watch watch("web", health_of(0, 3), {.follows_undo = true});
    EXPECT_FALSE(watch.observe(health_of(healthy, 3 - healthy), true));
    EXPECT_EQ(watch.calls_for_undo(), healthy == 0);
  }
}

TEST(service_watch, an_outage_at_the_end_fails_but_for_tolerated_standbys) {
  service_watch surge("web", health_of(3, 0), {});
  EXPECT_TRUE(surge.observe(health_of(3, 4), false));
  EXPECT_FALSE(surge.observe(health_of(3, 4), true) || surge.calls_for_undo());
  EXPECT_FALSE(
      service_watch("web", health_of(2, 1), {.tolerated = 1}).observe(health_of(1, 2), true));
  EXPECT_TRUE(
      service_watch("db", health_of(1, 2), {.tolerated = 2}).observe(health_of(1, 2), true));
}

// Runs are killed, fail, or bring new changes, and the service's health is arbitrary.
TEST(service_watch, no_run_passes_below_the_health_before_the_first_change) {
  std::mt19937 random(125);  // NOLINT(cert-msc32-c,cert-msc51-cpp): repeatable
  const auto any_health = [&] { return health_of(random() % 6, random() % 4); };
  int passed = 0;
  for (int job = 0; job < 2000; ++job) {
    const std::uint64_t tolerated = random() % 3;
    const auto first = any_health();
    std::optional<messages::KvWatchedService> recorded;
    for (int run = 0; run < 5; ++run) {
      const bool resumes = recorded && random() % 2 == 0;
      service_watch watch("web", recorded ? any_health() : first,
                          {recorded ? &*recorded : nullptr, resumes, false, false, tolerated});
      if (!resumes)
        recorded = watch.goal();
      const auto last = any_health();
      if (!watch.observe(any_health(), false) || !watch.observe(last, true))
        continue;
      ++passed;
      ASSERT_TRUE(last.healthy > 0 && last.healthy + tolerated >= first.healthy) << job;
      break;
    }
  }
  EXPECT_GT(passed, 500);
}

}  // namespace
}  // namespace troupe::gateway::cli::watch_rules_cases
