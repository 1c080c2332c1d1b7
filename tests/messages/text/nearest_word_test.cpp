#include "messages/text/nearest_word.hpp"

#include <gtest/gtest.h>

namespace troupe::messages {
namespace {

TEST(nearest_word, finds_what_one_slip_of_the_finger_made) {
  const std::vector<std::string_view> commands{"join", "keygen", "keyring", "members"};
  EXPECT_EQ(nearest_word("membrs", commands), "members");
  EXPECT_EQ(nearest_word("memebrs", commands), "members");
  EXPECT_EQ(nearest_word("memberss", commands), "members");
  EXPECT_EQ(nearest_word("jion", commands), "join");
  EXPECT_EQ(nearest_word("keyrign", commands), "keyring");
}

TEST(nearest_word, takes_a_beginning_for_the_whole) {
  EXPECT_EQ(nearest_word("dat", {"bind", "datacenter"}), "datacenter");
}

TEST(nearest_word, guesses_nothing_that_is_too_far) {
  const std::vector<std::string_view> commands{"join", "kv", "members"};
  EXPECT_EQ(nearest_word("zonk", commands), "");
  EXPECT_EQ(nearest_word("remember", commands), "");
  EXPECT_EQ(nearest_word("", commands), "");
  EXPECT_EQ(nearest_word("join", {}), "");
}

TEST(nearest_word, takes_the_nearer_and_of_equals_the_first) {
  EXPECT_EQ(nearest_word("nodes", {"notes", "node"}), "notes");
  EXPECT_EQ(nearest_word("force-laeve", {"force-live", "force-leave"}), "force-leave");
}

}  // namespace
}  // namespace troupe::messages
