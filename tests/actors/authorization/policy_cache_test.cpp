#include "actors/authorization/policy_cache.hpp"

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

TEST(policy_cache, parses_a_large_policy_once_and_stays_bounded) {
  const auto large = [](const std::string& level) {
    return "operator = \"" + level + "\"" + std::string(policy_cache::kept_bytes_min, ' ');
  };
  policy_cache cache(3 * policy_cache::kept_bytes_min);
  const auto first = cache.parse("a", large("read"));
  EXPECT_EQ(cache.parse("a", large("deny"))->rules.at(0).allowed, messages::acl::access::deny);
  EXPECT_EQ(cache.parse("a", large("read")), first);
  cache.parse("a", large("write"));
  EXPECT_NE(cache.parse("a", large("read")), first);
  EXPECT_EQ(cache.parse("renamed", large("read"))->policy, "renamed");
}

}  // namespace
}  // namespace troupe::actors
