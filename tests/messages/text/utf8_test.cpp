#include "messages/text/utf8.hpp"

#include <random>

#include <gtest/gtest.h>

namespace troupe::messages {
namespace {

TEST(utf8, tells_text_from_other_bytes) {
  for (const char* text : {"", "plain", "gr\xC3\xBC\xC3\x9F", "\xF0\x9F\x98\x80", "a\x7f"})
    EXPECT_TRUE(is_utf8(text)) << text;
  for (const char* bytes : {"caf\xE9", "\xC3", "\xED\xA0\x80", "\xC0\x80", "\xF4\x90\x80\x80"})
    EXPECT_FALSE(is_utf8(bytes));
  EXPECT_EQ(utf8_valid_until("\xC3\xBC\xFF"), 2U);
}

TEST(utf8, shows_each_stray_byte) {
  EXPECT_EQ(to_valid_utf8("gr\xC3\xBC\xC3\x9F"), "gr\xC3\xBC\xC3\x9F");
  EXPECT_EQ(to_valid_utf8("a\xFF\xC3"), "a\xEF\xBF\xBD\xEF\xBF\xBD");
  EXPECT_EQ(to_valid_utf8("\xED\xA0\x80"), "\xEF\xBF\xBD\xEF\xBF\xBD\xEF\xBF\xBD");
}

// Against the plain meaning: the longest front within the limit that is text.
TEST(utf8, cuts_between_characters) {
  std::mt19937_64 random(1);
  const std::string letters[] = {"a", "\xC3\xBC", "\xE2\x82\xAC", "\xF0\x9F\x98\x80"};
  for (int n = 0; n < 500; ++n) {
    std::string text;
    for (auto left = random() % 6; left > 0; --left)
      text += letters[random() % 4];
    for (std::size_t limit = 0; limit <= text.size() + 1; ++limit) {
      auto expected = text.substr(0, limit);
      while (!is_utf8(expected))
        expected.pop_back();
      EXPECT_EQ(utf8_front(text, limit), expected) << limit;
    }
  }
}

TEST(utf8, cuts_what_is_no_text_at_the_limit) {
  EXPECT_EQ(utf8_front("\x80\x80\x80\x80\x80\x80", 4), "\x80\x80\x80\x80");
}

}  // namespace
}  // namespace troupe::messages
