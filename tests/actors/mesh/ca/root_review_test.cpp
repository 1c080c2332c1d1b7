#include "actors/mesh/ca/root_review.hpp"

#include <gtest/gtest.h>

#include "messages/ca/authority.hpp"

namespace troupe::actors {
namespace {

TEST(root_review, a_slow_clock_does_not_revive_an_imported_root_that_was_retired) {
  namespace ca = messages::certificates;
  constexpr std::int64_t now_s = 1'800'000'000;
  const auto imported = *ca::make_root(ca::random_root_options(now_s));
  messages::CaRoots roots;
  auto& active = *roots.add_roots();
  active = ca::make_root(ca::random_root_options(now_s + 10 * ca::seconds_a_day))->root();
  active.set_active(true);
  EXPECT_TRUE(review_roots(roots, imported, {.now_unix_s = now_s}));
  auto& retired = *roots.add_roots();
  retired = imported.root();
  retired.set_active(false);
  retired.set_kept_until(active.not_after());
  EXPECT_FALSE(review_roots(roots, imported, {.now_unix_s = now_s}));
}

}  // namespace
}  // namespace troupe::actors
