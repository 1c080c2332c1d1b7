#include "actors/cluster/autopilot/server_members.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::autopilot {
namespace {

using names = std::vector<std::string>;

constexpr int alive = 1;
constexpr int left = 3;
constexpr int failed = 4;

void add(messages::Members& pool, const std::string& name, int status, const std::string& build) {
  auto& member = *pool.add_members();
  member.set_name(name);
  member.set_status(status);
  (*member.mutable_tags())["id"] = "id-1";
  (*member.mutable_tags())["build"] = build;
}

server_facts in(const messages::Members& pool) {
  std::vector<server_facts> servers(1);
  servers[0].server.set_id("id-1");
  add_members(pool, servers);
  return servers[0];
}

TEST(server_members, a_server_lives_whose_old_name_failed) {
  for (const char* old_name : {"a", "z"}) {
    messages::Members pool;
    if (*old_name == 'a')
      add(pool, "a", failed, "1.0.0:");
    add(pool, "m", alive, "2.0.0:");
    if (*old_name == 'z')
      add(pool, "z", failed, "1.0.0:");
    const auto server = in(pool);
    EXPECT_EQ(server.in_pool, pool_status::alive) << old_name;
    EXPECT_EQ(server.version, "2.0.0") << old_name;
  }
}

TEST(server_members, all_names_that_failed_are_known_of_a_dead_server) {
  messages::Members pool;
  add(pool, "a", failed, "1.0.0:");
  add(pool, "b", failed, "1.0.0:");
  add(pool, "c", left, "1.0.0:");
  const auto server = in(pool);
  EXPECT_EQ(server.in_pool, pool_status::failed);
  EXPECT_EQ(server.failed_names, (names{"a", "b"}));
}

TEST(server_members, a_server_that_the_pool_does_not_know_is_in_no_state) {
  EXPECT_EQ(in({}).in_pool, pool_status::none);
}

}  // namespace
}  // namespace troupe::actors::autopilot
