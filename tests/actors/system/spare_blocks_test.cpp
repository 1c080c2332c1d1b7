#include "actors/system/spare_blocks.hpp"

#include <cstdlib>

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

TEST(spare_blocks, hand_out_a_block_once_and_only_if_it_fits) {
  spare_blocks spare;
  auto* block = std::malloc(150'000);
  spare.put(block, 150'000);
  EXPECT_EQ(spare.take(150'001), nullptr);
  EXPECT_EQ(spare.take(99'999), nullptr);
  ASSERT_EQ(spare.take(100'000), block);
  EXPECT_EQ(spare.take(100'000), nullptr);
  spare.put(block, 150'000);
  spare.release();
  EXPECT_EQ(spare.take(150'000), nullptr);
}

TEST(spare_blocks, are_bounded_in_size_and_number) {
  const auto kept_of = [](std::size_t bytes) {
    spare_blocks spare;
    for (int i = 0; i < 20; ++i)
      spare.put(std::malloc(bytes), bytes);
    int kept = 0;
    for (; auto* block = spare.take(bytes); ++kept)
      std::free(block);
    return kept;
  };
  EXPECT_EQ(kept_of(spare_blocks::smallest - 1), 0);
  EXPECT_EQ(kept_of(spare_blocks::smallest), 16);
  EXPECT_EQ(kept_of(spare_blocks::capacity / 5), 5);
  EXPECT_EQ(kept_of(spare_blocks::largest + 1), 0);
}

}  // namespace
}  // namespace troupe::actors
