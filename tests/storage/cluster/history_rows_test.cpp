#include "storage/cluster/history_rows.hpp"

#include <string>

#include <gtest/gtest.h>

#include "messages/acl/built_in.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::history_rows_cases {
namespace {

class rule_facts_test : public ::testing::Test {
 protected:
  void write_intention(const std::string& destination, const std::string& action) {
    m::Command command;
    auto& entry =
        *command.mutable_config_entry_set()->mutable_entry()->mutable_service_intentions();
    entry.set_kind("service-intentions");
    entry.set_name(destination);
    auto& source = *entry.add_sources();
    source.set_name("api");
    source.set_action(action);
    store.run(command);
  }
  void write_policy(const m::AclPolicy& policy) {
    m::Command command;
    auto& set = *command.mutable_acl()->mutable_policy_set();
    *set.mutable_policy() = policy;
    set.set_create(true);
    store.run(command);
  }
  m::access_rule_facts rules() { return store.machine().facts().rules; }

  temporary_directory directory;
  replica store{directory.path()};
};

TEST_F(rule_facts_test, follow_the_intentions_also_across_a_restart) {
  EXPECT_FALSE(rules().has_intentions);
  write_intention("db", "allow");
  EXPECT_TRUE(rules().has_intentions);
  EXPECT_FALSE(rules().has_denials);
  write_intention("web", "deny");
  EXPECT_TRUE(rules().has_denials);
  store.close();
  ASSERT_TRUE(store.open());
  EXPECT_TRUE(rules().has_denials);
  write_intention("web", "allow");
  EXPECT_FALSE(rules().has_denials);
}

TEST_F(rule_facts_test, take_intentions_beyond_the_bound_for_denials) {
  for (int number = 0; number < 64; ++number)
    write_intention("service-" + std::to_string(number), "allow");
  EXPECT_FALSE(rules().has_denials);
  write_intention("web", "allow");
  EXPECT_TRUE(rules().has_denials);
}

TEST_F(rule_facts_test, count_no_built_in_policy) {
  auto policy = m::acl::management_policy();
  write_policy(policy);
  EXPECT_NE(rules().index, 0U);
  EXPECT_FALSE(rules().has_policies);
  policy.set_id("11111111-1111-1111-1111-111111111111");
  policy.set_name("own");
  write_policy(policy);
  EXPECT_TRUE(rules().has_policies);
}

}  // namespace
}  // namespace troupe::storage::tests::history_rows_cases
