#include "storage/lmdb/address_space.hpp"

#include <gtest/gtest.h>

namespace troupe::storage {
namespace {

constexpr std::uint64_t gibibyte = std::uint64_t{1} << 30U;

TEST(address_space, a_map_is_reduced_only_by_a_limit_that_lacks_room_for_it) {
  EXPECT_EQ(map_bytes_within(std::nullopt, 64 * gibibyte, 0), 64 * gibibyte);
  EXPECT_EQ(map_bytes_within(192 * gibibyte, 64 * gibibyte, 0), 64 * gibibyte);
  EXPECT_EQ(map_bytes_within(9 * gibibyte, 64 * gibibyte, 0) / gibibyte, 3U);
}

TEST(address_space, a_state_beyond_its_share_can_still_grow) {
  EXPECT_EQ(map_bytes_within(32 * gibibyte, 64 * gibibyte, 20 * gibibyte) / gibibyte, 21U);
}

TEST(address_space, a_limit_bounds_thread_pools) {
  EXPECT_EQ(threads_within(std::nullopt, 192), 192U);
  EXPECT_EQ(threads_within(8 * gibibyte, 192), 12U);
  EXPECT_EQ(threads_within(8 * gibibyte, 4), 4U);
  EXPECT_EQ(threads_within(gibibyte, 192), 2U);
}

}  // namespace
}  // namespace troupe::storage
