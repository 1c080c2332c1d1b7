#include "gateway/cli/completion.hpp"

#include <gtest/gtest.h>

namespace troupe::gateway::cli {
namespace {

std::string fitting(std::string_view line) {
  std::string out;
  const terminal with{.out = [&out](std::string_view text) { out += text; },
                      .err = [](std::string_view text) { ADD_FAILURE() << text; },
                      .read_input = {}};
  EXPECT_EQ(complete(line, {}, with), 0);
  return out;
}

TEST(completion, knows_the_words_of_a_command) {
  EXPECT_EQ(fitting("troupe ke"), "keygen\nkeyring\n");
  EXPECT_EQ(
      fitting("troupe operator "),
      "autopilot\ncluster\nexternal-checks\nraft\nreplication\nupgrade\nusage\nutilization\n");
  EXPECT_EQ(fitting("troupe operator raft l"), "list-peers\n");
  EXPECT_EQ(fitting("troupe help kv d"), "delete\ndiff\n");
  EXPECT_EQ(fitting("troupe zonk "), "");
}

TEST(completion, knows_the_flags_of_a_command) {
  EXPECT_EQ(fitting("troupe kv get -rec"), "-recurse\n");
  EXPECT_EQ(fitting("troupe kv get --rec"), "--recurse\n");
  EXPECT_EQ(fitting("troupe kv get -recurse -ke"), "-keys\n");
  EXPECT_EQ(fitting("troupe -ver"), "-version\n");
}

TEST(completion, leaves_files_and_values_to_the_shell) {
  EXPECT_EQ(fitting("troupe kv put a "), "");
  EXPECT_EQ(fitting("troupe services register we"), "");
}

TEST(completion, looks_no_further_than_the_cursor) {
  EXPECT_EQ(before_cursor("troupe ke -a", "9"), "troupe ke");
  EXPECT_EQ(before_cursor("troupe ü -a", "8"), "troupe ü");
  EXPECT_EQ(before_cursor("troupe", "99"), "troupe");
  EXPECT_EQ(before_cursor("troupe", nullptr), "troupe");
  EXPECT_EQ(before_cursor("troupe", "x"), "troupe");
}

}  // namespace
}  // namespace troupe::gateway::cli
