#include "gateway/cli/cli.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/gateway/cli/played_agent.hpp"

namespace troupe::gateway::cli {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

class command_line : public testing::command_test {};

TEST_F(command_line, says_only_which_word_is_unknown_and_which_is_meant) {
  const auto word = run_as_typed({"membrs", "-detailed"});
  EXPECT_EQ(word.exit_code, 127);
  EXPECT_EQ(word.out, "");
  EXPECT_EQ(word.err, "Unknown command \"membrs\"; did you mean \"members\"?\n");
  const auto second = run_as_typed({"kv", "gte", "a"});
  EXPECT_EQ(second.exit_code, 1);
  EXPECT_EQ(second.err, "Unknown command \"kv gte\"; did you mean \"kv get\"?\n");
  EXPECT_EQ(run_as_typed({"zonk"}).err, "Unknown command \"zonk\"\nSee `troupe -help`.\n");
}

TEST_F(command_line, says_first_which_flag_is_wrong) {
  const auto seen = run_as_typed({"members", "-detialed"});
  EXPECT_EQ(seen.exit_code, 1);
  EXPECT_EQ(seen.out, "");
  EXPECT_EQ(seen.err,
            "flag provided but not defined: -detialed (did you mean -detailed?)\n"
            "See `troupe members -help`.\n");
}

TEST_F(command_line, without_a_word_lists_the_commands_and_fails) {
  const auto seen = run_as_typed({});
  EXPECT_EQ(seen.exit_code, 127);
  EXPECT_THAT(seen.err, StartsWith("Usage: troupe "));
  EXPECT_EQ(run_as_typed({"--help"}).out, seen.err);
}

TEST_F(command_line, tells_its_version_to_whoever_asks_by_a_flag) {
  for (const char* flag : {"-v", "--version"}) {
    const auto seen = run_as_typed({flag});
    EXPECT_EQ(seen.exit_code, 0);
    EXPECT_THAT(seen.out, StartsWith("troupe "));
  }
}

TEST_F(command_line, a_token_that_is_no_header_is_refused) {
  for (const auto& token : {std::string("a\r\nX-Other: b"), std::string(70'000, 'a')}) {
    const auto seen = run({"kv get", "-token=" + token, "a"});
    EXPECT_EQ(seen.exit_code, 1);
    EXPECT_THAT(seen.err, HasSubstr("invalid header field value for \"X-Consul-Token\""));
  }
}

TEST(process_terminal, is_named_as_the_program_was_called) {
  EXPECT_EQ(process_terminal("/usr/bin/consul").program, "consul");
  EXPECT_EQ(process_terminal("troupe-next").program, "troupe-next");
  EXPECT_EQ(process_terminal("").program, "troupe");
}

}  // namespace
}  // namespace troupe::gateway::cli
