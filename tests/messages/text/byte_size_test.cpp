#include "messages/text/byte_size.hpp"

#include <gtest/gtest.h>

namespace troupe::messages::byte_size_cases {
namespace {

TEST(byte_size, reads_decimal_and_binary_units) {
  EXPECT_EQ(parse_byte_size("512"), 512U);
  EXPECT_EQ(parse_byte_size("10 MB"), 10'000'000U);
  EXPECT_EQ(parse_byte_size("1.5GiB"), 3U << 29U);
  EXPECT_EQ(parse_byte_size("64k"), 65'536U);
  EXPECT_EQ(parse_byte_size("2Mi"), 2U << 20U);
}

TEST(byte_size, refuses_what_is_no_exact_size) {
  for (const auto* text :
       {"", "MiB", "-1", "1.5", "1..2k", "1,5k", "10 bananas", "1e3", "99999999T"})
    EXPECT_EQ(parse_byte_size(text), std::nullopt) << text;
}

TEST(byte_size, shows_at_most_one_decimal) {
  EXPECT_EQ(byte_size_text(0), "0 B");
  EXPECT_EQ(byte_size_text(1023), "1023 B");
  EXPECT_EQ(byte_size_text(1'000'000), "976.6 KiB");
  EXPECT_EQ(byte_size_text(64U << 20U), "64 MiB");
}

}  // namespace
}  // namespace troupe::messages::byte_size_cases
