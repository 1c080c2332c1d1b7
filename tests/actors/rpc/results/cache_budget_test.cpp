#include "actors/rpc/results/cache_budget.hpp"

#include <deque>
#include <random>

#include <gtest/gtest.h>

namespace troupe::actors::cache_budget_cases {
namespace {

TEST(cache_budget, holds_once_every_cache_has_looked_and_starves_none) {
  std::minstd_rand random(101);
  cache_budget budget(8000);
  std::deque<cache_account> caches;
  for (std::size_t n = 0; n < 2 * cache_kind_names.size(); ++n)
    caches.emplace_back(static_cast<cache_kind>(n / 2), budget);
  for (int step = 0; step < 5000; ++step) {
    if (step % 100 == 0)
      budget.set_limit(1600 * (1 + random() % 8));
    auto& one = caches[random() % caches.size()];
    ASSERT_GE(one.bytes_max(), budget.limit() / 16);
    one.set(random() % 3 == 0 ? 0 : one.bytes_max());
    std::size_t total = 0;
    for (auto& each : caches) {
      each.set(std::min(each.bytes(), each.bytes_max()));
      total += each.bytes();
    }
    ASSERT_LE(total, budget.limit()) << step;
  }
  caches.clear();
  EXPECT_EQ(cache_account(cache_kind::lists, budget).bytes_max(), budget.limit() / 8 * 5);
}

}  // namespace
}  // namespace troupe::actors::cache_budget_cases
