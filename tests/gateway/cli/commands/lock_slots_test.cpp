#include "gateway/cli/commands/lock_slots.hpp"

#include <gtest/gtest.h>

namespace troupe::gateway::cli {
namespace {

TEST(lock_slots, are_written_as_consuls_clients_do) {
  const lock_slots slots{.limit = 2, .holders = {"b", "a"}};
  EXPECT_EQ(to_json(slots), R"({"Limit":2,"Holders":{"a":true,"b":true}})");
  EXPECT_EQ(to_json({.limit = 1}), R"({"Limit":1,"Holders":{}})");
}

TEST(lock_slots, are_read_as_they_are_written) {
  const auto read = parse_lock_slots(R"({"Limit":2,"Holders":{"a":true,"b":true}})");
  ASSERT_TRUE(read);
  EXPECT_EQ(read->limit, 2);
  EXPECT_EQ(read->holders, (std::set<std::string>{"a", "b"}));
  EXPECT_TRUE(read->is_full());
  for (const auto* wrong : {"", "[]", "{}", R"({"Limit":"2"})", R"({"Limit":2,"Holders":["a"]})",
                            R"({"Limit":2,"Holders":{}} x)"})
    EXPECT_FALSE(parse_lock_slots(wrong)) << wrong;
}

TEST(lock_slots, of_sessions_that_are_over_are_free) {
  lock_slots slots{.limit = 2, .holders = {"a", "b"}};
  slots.keep_only({"", "b", "c"});
  EXPECT_EQ(slots.holders, std::set<std::string>{"b"});
  EXPECT_FALSE(slots.is_full());
}

TEST(key_below, has_one_slash_between_two_names) {
  for (const auto* prefix : {"a/b", "a/b/", "a//b", "/a/b", "a/./b//"})
    EXPECT_EQ(key_below(prefix, ".lock"), "a/b/.lock") << prefix;
  EXPECT_EQ(key_below("", ".lock"), ".lock");
  EXPECT_EQ(key_below("a", ""), "a/");
}

}  // namespace
}  // namespace troupe::gateway::cli
