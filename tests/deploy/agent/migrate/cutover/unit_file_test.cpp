#include "deploy/agent/migrate/cutover/unit_file.hpp"

#include <gtest/gtest.h>

namespace troupe::agent::migrate {
namespace {

TEST(unit_file, keeps_the_arguments_for_systemd_to_expand) {
  const auto found = find_start_command(
      {"\xEF\xBB\xBF[Service]\r\nExecStartPre=/usr/bin/consul agent -old\r\n"
       "  ExecStart = -/usr/bin/consul agent \\\r\n# -server \\\r\n  $OPTIONS '-hcl=a = \"%i\"'\r\n"
       "[Install]\r\nExecStart=/bin/false\r\n"});
  ASSERT_TRUE(found);
  EXPECT_EQ(found->program, "/usr/bin/consul");
  EXPECT_EQ(found->with("/my bin/troupe", {R"(-a=100% "$b"\)"}),
            "[Service]\nExecStart=\n"
            R"(ExecStart="-/my bin/troupe" agent  $OPTIONS '-hcl=a = "%i"' "-a=100%% \"$$b\"\\")"
            "\n");
}

TEST(unit_file, takes_the_last_drop_in_that_has_a_command) {
  const auto found = find_start_command({"[Service]\nExecStart=/usr/bin/consul agent -a",
                                         "[Service]\nExecStart=\nExecStart=\"/o pt/c\" agent -b",
                                         "[Service]\nUser=consul"});
  ASSERT_TRUE(found);
  EXPECT_EQ(found->program, "/o pt/c");
  EXPECT_EQ(found->arguments, "agent -b");
}

TEST(unit_file, refuses_a_command_whose_program_it_cannot_replace) {
  for (const std::string command : {"", "/usr/local/bin/start-consul", "/bin/sh -c 'consul agent'",
                                    "@/usr/bin/consul agent agent", "/usr/bin/consul agents"})
    EXPECT_FALSE(find_start_command({"[Service]\nExecStart=" + command})) << command;
}

}  // namespace
}  // namespace troupe::agent::migrate
