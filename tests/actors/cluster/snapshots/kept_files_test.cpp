#include "actors/cluster/snapshots/kept_files.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::snapshots {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t noon = 1'797'854'400;  // 2026-12-21 12:00:00 UTC
constexpr std::int64_t hour = 3600;

TEST(kept_files, are_named_after_datacenter_time_and_index) {
  const auto name = saved_name("dc1", noon, 1234);
  EXPECT_EQ(name, "troupe-dc1-20261221T120000Z-1234.snap");
  EXPECT_EQ(saved_at(name, "dc1"), noon);
}

TEST(kept_files, of_others_are_none) {
  for (const auto* name :
       {"troupe-dc2-20261221T120000Z-1234.snap", "troupe-dc1-20261221T120000Z-1234.snap.part",
        "troupe-dc1-2026-1234.snap", "troupe-dc1-.snap", "backup.snap", "",
        "troupe-dc1-20190101T000000Z-1-keep-before-upgrade.snap",
        "troupe-dc1-20190101T000000Z.snap", "troupe-dc1-20190101T000000Z-.snap",
        "troupe-dc1-20190101T000000Z-01.snap", "troupe-dc1-20190101T000000Z-1 (copy).snap",
        "troupe-dc1-20190101T000000Z_1.snap", "troupe-dc1-20190231T000000Z-1.snap",
        "troupe-dc1-20190101T000000Z-1.snap.snap",
        "troupe-dc1-20190101T000000Z-99999999999999999999999.snap",
        "troupe-dc1-20190101T000000Z-20261221T120000Z-1.snap"})
    EXPECT_FALSE(saved_at(name, "dc1")) << name;
}

TEST(kept_files, go_by_count_and_age_but_for_the_newest) {
  std::vector<std::string> names = {"notes.txt", saved_name("dc2", noon - 90 * hour, 1)};
  for (int i = 4; i >= 0; --i)
    names.push_back(saved_name("dc1", noon - i * hour, 10));
  const auto gone = [&](const keeping& rules, std::int64_t now = noon) {
    std::vector<std::int64_t> ages;
    for (const auto& name : names_to_remove(names, "dc1", rules, now))
      ages.push_back((noon - *saved_at(name, "dc1")) / hour);
    return ages;
  };
  using ages = std::vector<std::int64_t>;
  EXPECT_EQ(gone({}), ages());
  EXPECT_EQ(gone({.count = 3}), (ages{3, 4}));
  EXPECT_EQ(gone({.count = 1}), (ages{1, 2, 3, 4}));
  EXPECT_EQ(gone({.age = 2h}), (ages{3, 4}));
  EXPECT_EQ(gone({.count = 4, .age = 1h}), (ages{2, 3, 4}));
  EXPECT_EQ(gone({.age = 1h}, noon + 1000 * hour), (ages{1, 2, 3, 4}));
  EXPECT_EQ(gone({.count = 2}, noon - 2 * hour), ages{4});  // two are in the future
}

}  // namespace
}  // namespace troupe::actors::snapshots
