#include "storage/log/log_content.hpp"

#include <map>
#include <random>

#include <gtest/gtest.h>

namespace troupe::storage::log_content_test {

using messages::log_index;

// What log_content says, kept an entry each.
struct plain_content {
  log_index first{1};
  log_position cut{};
  std::map<std::uint64_t, entry_place> places;

  log_position last() const {
    return places.empty() ? log_position{{first.value - 1}, cut.term}
                          : log_position{{places.rbegin()->first}, places.rbegin()->second.term};
  }
  std::uint64_t bytes_after(log_index index) const {
    std::uint64_t bytes = 0;
    for (auto each = places.upper_bound(index.value); each != places.end(); ++each)
      bytes += each->second.bytes;
    return bytes;
  }
};

void expect_same(const log_content& content, const plain_content& plain) {
  ASSERT_EQ(content.first_known(), plain.first);
  ASSERT_EQ(content.last().index, plain.last().index);
  ASSERT_EQ(content.last().term, plain.last().term);
  const auto end = plain.last().index.value + 2;
  for (auto index = plain.first.value - 1; index < end; ++index) {
    const auto found = content.find({index});
    const auto wanted = plain.places.find(index);
    ASSERT_EQ(found.has_value(), wanted != plain.places.end()) << index;
    ASSERT_EQ(content.bytes_after({index}), plain.bytes_after({index})) << index;
    if (!found)
      continue;
    ASSERT_EQ(found->term, wanted->second.term) << index;
    ASSERT_EQ(found->segment, wanted->second.segment) << index;
    ASSERT_EQ(found->offset, wanted->second.offset) << index;
    ASSERT_EQ(found->bytes, wanted->second.bytes) << index;
    ASSERT_EQ(found->data_bytes, wanted->second.data_bytes) << index;
    ASSERT_EQ(content.term_at({index}), wanted->second.term) << index;
  }
}

TEST(log_content_test, says_where_each_entry_stands) {
  for (std::uint32_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto below = [&](std::uint64_t n) { return random() % n; };
    log_content content;
    plain_content plain;
    std::uint64_t segment = 1;
    std::uint32_t offset = 0;
    for (int step = 0; step < 60; ++step) {
      const auto known = plain.places.size();
      if (below(8) == 0) {
        plain.cut = {{plain.first.value + below(known + 1)}, plain.last().term};
        if (known > 0 && plain.cut.index <= plain.last().index)
          plain.cut.term = plain.places.at(plain.cut.index.value).term;
        if (known == 0 || plain.cut.index > plain.last().index) {
          plain.places.clear();
          plain.first = {plain.cut.index.value + 1};
          content.reset(plain.cut);
        } else {
          plain.places.erase(plain.places.begin(), plain.places.upper_bound(plain.cut.index.value));
          plain.first = {plain.cut.index.value + 1};
          content.cut(plain.cut);
        }
      } else {
        if (below(4) == 0) {
          ++segment;
          offset = 0;
        }
        const auto replaced = below(3) == 0 ? below(known + 1) : 0;
        const log_index from{plain.last().index.value + 1 - replaced};
        plain.places.erase(plain.places.lower_bound(from.value), plain.places.end());
        auto term = plain.last().term;
        std::vector<entry_place> places(1 + below(5));
        for (std::size_t i = 0; i < places.size(); ++i) {
          term.value += below(6) == 0 ? 1 : 0;
          const auto bytes = static_cast<std::uint32_t>(1 + below(100));
          places[i] = {.term = term,
                       .segment = segment,
                       .offset = offset,
                       .bytes = bytes,
                       .data_bytes = bytes / 2};
          plain.places[from.value + i] = places[i];
          offset += bytes + static_cast<std::uint32_t>(below(20));
        }
        content.replace_from(from, places);
      }
      ASSERT_NO_FATAL_FAILURE(expect_same(content, plain));
    }
  }
}

TEST(log_content_test, takes_entries_that_stand_before_its_first_segment) {
  log_content content;
  content.begin_behind({10});
  content.replace_from({11},
                       {{.term = {2}, .segment = 3, .offset = 8, .bytes = 5, .data_bytes = 1}});
  content.replace_from({9},
                       {{.term = {3}, .segment = 4, .offset = 9, .bytes = 6, .data_bytes = 2}});
  EXPECT_EQ(content.first_known(), log_index{9});
  EXPECT_EQ(content.last().index, log_index{9});
  EXPECT_EQ(content.find({9})->bytes, 6u);
  EXPECT_EQ(content.bytes_after({8}), 6u);
}

}  // namespace troupe::storage::log_content_test
