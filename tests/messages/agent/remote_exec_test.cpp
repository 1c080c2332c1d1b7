#include "messages/agent/remote_exec.hpp"

#include <gtest/gtest.h>

#include "messages/agent/remote_exec.pb.h"
#include "messages/json/json_codec.hpp"

namespace troupe::messages::remote_exec {
namespace {

TEST(remote_exec, a_jobs_folder_is_cleaned) {
  EXPECT_EQ(folder_of("_rexec", "s"), "_rexec/s/");
  EXPECT_EQ(folder_of("a//b/./c/", "s"), "a/b/c/s/");
  EXPECT_EQ(folder_of("", "s"), "s/");
}

TEST(remote_exec, output_is_numbered_so_that_keys_are_in_order) {
  EXPECT_EQ(output_key(0), "out/00000");
  EXPECT_EQ(output_key(0x1f), "out/0001f");
  EXPECT_EQ(output_key(0xffffffff), "out/ffffffff");
}

TEST(remote_exec, a_key_says_who_tells_what) {
  using kind = told_key::kind;
  for (const auto& [key, what, node] : {std::tuple{"n1/ack", kind::acknowledged, "n1"},
                                        {"n1/exit", kind::ended, "n1"},
                                        {"n1/out/00003", kind::output, "n1"},
                                        {"rack/n1/out/0", kind::output, "rack/n1"}}) {
    const auto parsed = parse_told_key(key);
    ASSERT_TRUE(parsed) << key;
    EXPECT_EQ(parsed->what, what) << key;
    EXPECT_EQ(parsed->node, node) << key;
  }
  for (const auto* key : {"job", "", "n1/", "n1/zonk", "out/1"})
    EXPECT_FALSE(parse_told_key(key)) << key;
}

// As Consul's command writes them.
TEST(remote_exec, jobs_are_written_as_go_does) {
  RemoteExecJob job;
  job.set_command("uptime");
  job.set_wait(2'000'000'000);
  EXPECT_EQ(to_json(job), R"({"Command":"uptime","Wait":2000000000})");
  RemoteExecJob script;
  ASSERT_TRUE(from_json(R"({"Script":"IyEvYmluL3No","Wait":1})", script));
  EXPECT_EQ(script.script(), "#!/bin/sh");
}

}  // namespace
}  // namespace troupe::messages::remote_exec
