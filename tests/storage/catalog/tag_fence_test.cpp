#include "storage/catalog/tag_fence.hpp"

#include <gtest/gtest.h>

#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::exclusion_cases {
namespace {

TEST(tag_fence, removes_owned_tags_from_a_registration_that_predates_a_failure) {
  const temporary_directory directory;
  replica server{directory.path() / "data"};
  const auto set_health = [&](const char* status) {
    m::Command command;
    command.mutable_register_()->set_node("a");
    command.mutable_register_()->mutable_check()->set_check_id("serfHealth");
    command.mutable_register_()->mutable_check()->set_status(status);
    EXPECT_TRUE(server.run(command).result.done());
    return server.read()
        .get<check_table>(check_table::key("a", "serfHealth"))
        .value_or(m::HealthCheck())
        .modify_index();
  };
  const auto tags_with = [&](std::uint64_t fence) {
    m::RegisterRequest request;
    request.set_node("a");
    request.set_tag_fence(fence);
    request.mutable_service()->add_tags("pg");
    request.mutable_service()->add_tags("Primary");
    m::set_owned_tags({"primary"}, *request.mutable_service());
    EXPECT_TRUE(enforce_tag_fence(server.machine().state(), request));
    return request.service().tags_size();
  };
  EXPECT_EQ(tags_with(7), 1) << "the node was removed";
  const auto joined = set_health("passing");
  EXPECT_EQ(tags_with(joined), 2);
  EXPECT_EQ(tags_with(m::unread_tag_fence), 2);
  const auto failed = set_health("critical");
  const auto returned = set_health("passing");
  for (const auto fence : {joined, failed, m::unread_tag_fence})
    EXPECT_EQ(tags_with(fence), 1);
  EXPECT_EQ(tags_with(returned), 2);
  EXPECT_EQ(tags_with(0), 2);
}

}  // namespace
}  // namespace troupe::storage::tests::exclusion_cases
