#include "actors/agent/registry/joined_steps.hpp"

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

sync_step registration(const std::string& service, const std::string& token = {},
                       std::size_t output_bytes = 0) {
  sync_step step;
  step.command.mutable_register_()->mutable_service()->set_id(service);
  step.command.mutable_register_()->add_checks()->set_output(std::string(output_bytes, 'x'));
  step.credential.token = token;
  return step;
}

sync_step removal(const std::string& service) {
  sync_step step;
  step.command.mutable_deregister()->set_service_id(service);
  return step;
}

TEST(joined_steps, hold_what_one_token_registers) {
  const std::vector<sync_step> steps{removal("old"),          registration("a"),
                                     registration("b", "t1"), registration("c"),
                                     registration("d", "t1"), removal("older")};
  const std::deque<step_group> expected{{0}, {1, 3}, {2, 4}, {5}};
  EXPECT_EQ(join_steps(steps), expected);
}

TEST(joined_steps, are_the_command_itself_if_there_is_but_one) {
  const std::vector<sync_step> steps{removal("old"), registration("a"), registration("b")};
  EXPECT_TRUE(command_of(steps, {0}).has_deregister());
  EXPECT_EQ(command_of(steps, {1}).register_().service().id(), "a");
  const auto both = command_of(steps, {1, 2});
  ASSERT_EQ(both.registrations().requests_size(), 2);
  EXPECT_EQ(both.registrations().requests(1).service().id(), "b");
}

TEST(joined_steps, are_no_more_than_a_command_should_hold) {
  const std::vector<sync_step> many(150, registration("a"));
  std::vector<std::size_t> sizes;
  for (const auto& group : join_steps(many))
    sizes.push_back(group.size());
  EXPECT_EQ(sizes, (std::vector<std::size_t>{64, 64, 22}));
  const std::vector<sync_step> large(3, registration("a", {}, 100'000));
  EXPECT_EQ(join_steps(large).size(), 2U);
  const std::vector<sync_step> huge(2, registration("a", {}, 1'000'000));
  EXPECT_EQ(join_steps(huge).size(), 2U) << "each goes alone, however large it is";
}

}  // namespace
}  // namespace troupe::actors
