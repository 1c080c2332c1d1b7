#include "actors/kv_shard/copy_core.hpp"

#include <algorithm>
#include <map>
#include <random>

#include <gtest/gtest.h>

namespace troupe::actors::replication {
namespace {

using messages::KvEntry;
using messages::KvWrite;

const copy_way way{.from = "dc2", .to = "dc1", .prefix = "a/"};

KvEntry entry(const std::string& key, const std::string& value, const std::string& origin = "",
              std::uint64_t index = 7) {
  KvEntry made;
  made.set_key(key);
  made.set_value(value);
  made.set_origin(origin);
  made.set_modify_index(index);
  return made;
}

TEST(copy_key, brings_what_is_new_and_what_has_changed_with_its_origin) {
  const auto there = entry("a/k", "2");
  const auto fresh = copy_key(way, &there, nullptr);
  ASSERT_TRUE(fresh);
  EXPECT_EQ(fresh->verb(), KvWrite::CAS);
  EXPECT_EQ(fresh->entry().value(), "2");
  EXPECT_EQ(fresh->entry().origin(), "dc2");
  EXPECT_EQ(fresh->entry().modify_index(), 0U);
  const auto older = entry("a/k", "1", "dc2", 9);
  EXPECT_EQ(copy_key(way, &there, &older)->entry().modify_index(), 9U);
  const auto same = entry("a/k", "2", "dc2");
  EXPECT_FALSE(copy_key(way, &there, &same));
}

TEST(copy_key, leaves_alone_what_was_written_here_or_came_from_elsewhere) {
  const auto there = entry("a/k", "2");
  for (const auto* origin : {"", "dc3"}) {
    const auto here = entry("a/k", "1", origin);
    EXPECT_FALSE(copy_key(way, &there, &here));
    EXPECT_FALSE(copy_key(way, nullptr, &here));
  }
}

TEST(copy_key, never_copies_back) {
  const auto ours = entry("a/k", "1", "dc1");
  EXPECT_FALSE(copy_key(way, &ours, nullptr));
}

TEST(copy_key, deletes_a_copy_whose_key_is_gone) {
  const auto here = entry("a/k", "1", "dc2", 5);
  const auto write = copy_key(way, nullptr, &here);
  ASSERT_TRUE(write);
  EXPECT_EQ(write->verb(), KvWrite::DELETE_CAS);
  EXPECT_EQ(write->entry().modify_index(), 5U);
}

// Both ends at random: what is written makes the receiving end whole, and once is enough.
TEST(copy_all, makes_the_receiving_end_whole_whatever_both_have) {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    std::mt19937_64 random(seed);
    std::map<std::string, KvEntry> there;
    std::map<std::string, KvEntry> here;
    const auto fill = [&](auto& end, std::vector<std::string> origins) {
      for (auto left = random() % 12; left > 0; --left) {
        const auto key = "a/" + std::to_string(random() % 12);
        end[key] = entry(key, std::to_string(random() % 3), origins[random() % origins.size()]);
      }
    };
    fill(there, {"", "", "dc1", "dc3"});
    fill(here, {"", "dc2", "dc2"});
    const auto before = here;
    const auto list = [](const auto& end) {
      google::protobuf::RepeatedPtrField<KvEntry> all;
      for (const auto& [key, one] : end)
        *all.Add() = one;
      return all;
    };
    for (const auto& write : copy_all(way, list(there), list(here))) {
      if (write.verb() == KvWrite::DELETE_CAS)
        here.erase(write.entry().key());
      else
        here[write.entry().key()] = write.entry();
    }
    EXPECT_TRUE(copy_all(way, list(there), list(here)).empty()) << "seed " << seed;
    for (const auto& [key, one] : before) {
      if (one.origin().empty()) {
        EXPECT_EQ(here[key].value(), one.value()) << "seed " << seed << ": " << key;
      }
    }
    for (const auto& [key, one] : there) {
      const bool is_wanted = one.origin() != "dc1";
      if (!before.contains(key) || !before.at(key).origin().empty()) {
        EXPECT_EQ(here.contains(key), is_wanted) << "seed " << seed << ": " << key;
      }
    }
  }
}

// The same writes as a comparison of whole lists, wherever the pages of either side end.
TEST(paged_comparison, equals_the_whole_comparison_and_counts_shadowed_keys) {
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    std::mt19937_64 random(seed);
    entries there;
    entries here;
    std::size_t shadowed = 0;
    for (char name = 'a'; name <= 'z'; ++name) {
      const auto key = std::string("a/") + name;
      const bool is_there = random() % 4 < seed % 5;
      const bool came_from_here = random() % 5 == 0;
      const bool is_local = random() % 3 == 0;
      if (is_there)
        *there.Add() = entry(key, std::to_string(random() % 2), came_from_here ? "dc1" : "");
      if (random() % 2 == 0)
        continue;
      *here.Add() = entry(key, "0", is_local ? "" : "dc2");
      shadowed += is_there && is_local && !came_from_here ? 1 : 0;
    }
    paged_comparison comparison;
    const auto read = [&](paged_comparison::side& side, const entries& all) {
      if (!side.needs_page())
        return;
      const auto limit = static_cast<int>(1 + random() % 6);
      messages::KvEntries page;
      for (const auto& row : all) {
        if (row.key() > side.last && page.entries_size() < limit)
          *page.add_entries() = row;
      }
      if (page.entries_size() == limit)
        page.set_last(page.entries(limit - 1).key());
      side.add(page);
    };
    std::string paged;
    while (!comparison.is_done()) {
      read(comparison.source, there);
      read(comparison.replica, here);
      for (const auto& write : comparison.take_writes(way))
        paged += write.ShortDebugString();
    }
    std::string whole;
    for (const auto& write : copy_all(way, there, here))
      whole += write.ShortDebugString();
    EXPECT_EQ(paged, whole) << "seed " << seed;
    EXPECT_EQ(comparison.shadowed(), shadowed) << "seed " << seed;
  }
}

}  // namespace
}  // namespace troupe::actors::replication
