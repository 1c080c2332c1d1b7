#include "messages/result.hpp"

#include <memory>
#include <type_traits>
#include <utility>

#include <gtest/gtest.h>

namespace troupe::messages {
namespace {

static_assert(!std::is_copy_constructible_v<result<std::unique_ptr<int>>>);

TEST(result_lifetime, a_value_is_released_once_however_it_is_replaced) {
  const auto value = std::make_shared<int>(1);
  {
    result<std::shared_ptr<int>> first = value;
    auto second = first;
    EXPECT_EQ(value.use_count(), 3);
    first = failure{errc::io, "a text that is too long for the small string buffer"};
    EXPECT_EQ(value.use_count(), 2);
    std::swap(first, second);
    EXPECT_EQ(*first, value);
    EXPECT_EQ(second.error().code, errc::io);
    second = first;
    EXPECT_EQ(value.use_count(), 3);
  }
  EXPECT_EQ(value.use_count(), 1);
}

TEST(result_lifetime, can_be_assigned_from_itself) {
  result<std::shared_ptr<int>> held = std::make_shared<int>(7);
  const auto& same = held;
  held = same;
  EXPECT_EQ(**held, 7);
}

}  // namespace
}  // namespace troupe::messages
