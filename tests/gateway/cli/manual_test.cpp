#include "gateway/cli/manual.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/cli/command_context.hpp"

namespace troupe::gateway::cli {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

int greet(command_context& ctx) {
  bool loud = false;
  std::string address;
  ctx.flags.add("loud", &loud, ".Shouts, as in C:\\.")
      .heading("Common")
      .add("address", &address, "Whose.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  ADD_FAILURE() << "the manual ran a command";
  return 0;
}

TEST(manual, has_all_commands_and_the_flags_they_share_once) {
  const std::vector<command> commands{
      {"greet one", "Greets", syntax::strict("[options]"), "Greets one.", "$0 greet one", greet},
      {"greet two", "Greets", syntax::strict("[options]"), "Greets two.", "$0 greet two", greet}};
  const terminal silent{.out = [](auto) { FAIL(); }, .err = [](auto) { FAIL(); }, .read_input = {}};
  const auto page = manual(commands, silent);
  EXPECT_THAT(page, AllOf(HasSubstr(".SS troupe greet one [options]\n"), HasSubstr("Greets two."),
                          HasSubstr("\n.SH COMMON\n")));
  EXPECT_EQ(page.find("\\-address"), page.rfind("\\-address"));
  EXPECT_GT(page.find("\\-address"), page.find(".SH COMMON"));
  // What troff would take for a request or an escape stands as it is.
  EXPECT_THAT(page, AllOf(HasSubstr("\n\\&.Shouts, as in C:\\e.\n"), Not(HasSubstr("\n.Shouts"))));
}

}  // namespace
}  // namespace troupe::gateway::cli
