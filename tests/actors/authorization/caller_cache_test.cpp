#include "actors/authorization/caller_cache.hpp"

#include <memory>
#include <string>

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

caller_ptr caller_without_permissions() {
  return std::make_shared<const caller>(caller{{}, messages::acl::permissions(false), 0});
}

TEST(caller_cache, a_stale_entry_is_revalidated_by_its_version_alone) {
  caller_cache cache;
  const auto who = cache.refresh("a", cache.generation(), "f", caller_without_permissions, "1");
  cache.refresh("unversioned", cache.generation(), "f", caller_without_permissions);
  cache.invalidate();
  EXPECT_EQ(cache.revalidate("unversioned", cache.generation(), ""), nullptr);
  EXPECT_EQ(cache.revalidate("a", cache.generation(), "2"), nullptr);
  EXPECT_EQ(cache.find("a"), nullptr);
  EXPECT_EQ(cache.revalidate("a", cache.generation(), "1"), who);
  EXPECT_EQ(cache.find("a"), who);
}

TEST(caller_cache, token_churn_drops_only_unused_entries) {
  caller_cache cache;
  const auto add = [&](const std::string& key) {
    return cache.refresh(key, cache.generation(), "f", caller_without_permissions, "1");
  };
  const auto used = add("used");
  const std::weak_ptr<const caller> deleted = add("deleted");
  for (std::uint64_t write = 0; write < 3 * caller_cache::idle_generations; ++write) {
    ASSERT_EQ(deleted.expired(), write >= caller_cache::idle_generations);
    cache.invalidate();
    add(std::to_string(write));
    ASSERT_EQ(cache.revalidate("used", cache.generation(), "1"), used);
  }
}

}  // namespace
}  // namespace troupe::actors
