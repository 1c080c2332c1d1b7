// Whatever is done to access control in the primary datacenter, in whatever pieces it is copied:
// the other one has the same, and its own local tokens.
#include "storage/acl/acl_copy.hpp"

#include <random>

#include "storage/acl/read_acl.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::acl_copy_cases {
namespace {

class acl_copy_test : public ::testing::Test {
 protected:
  static m::Command policy(int id, int name, int rules) {
    m::Command command;
    auto& row = *command.mutable_acl()->mutable_policy_set()->mutable_policy();
    row.set_id("p" + std::to_string(id));
    row.set_name("name" + std::to_string(name));
    row.set_rules("# " + std::to_string(rules));
    return command;
  }
  static m::Command role(int id, int name, int of) {
    m::Command command;
    auto& row = *command.mutable_acl()->mutable_role_set()->mutable_role();
    row.set_id("r" + std::to_string(id));
    row.set_name("name" + std::to_string(name));
    row.add_policies()->set_id("p" + std::to_string(of));
    return command;
  }
  static m::Command token(int id, int of, bool local = false) {
    m::Command command;
    auto& row = *command.mutable_acl()->mutable_token_set()->mutable_token();
    row.set_accessor_id("t" + std::to_string(id));
    row.set_local(local);
    row.add_policies()->set_id("p" + std::to_string(of));
    return command;
  }

  // Creates what is not there yet, changes or deletes what is.
  m::Command any_write() {
    const auto draw = [this](int below) { return static_cast<int>(random_() % below); };
    const bool create = draw(2) == 0;
    const int id = draw(6);
    m::Command command;
    switch (draw(9)) {
      case 0:
        command.mutable_acl()->set_policy_delete("p" + std::to_string(id));
        return command;
      case 1:
        command.mutable_acl()->set_role_delete("r" + std::to_string(id));
        return command;
      case 2:
        command.mutable_acl()->set_token_delete("t" + std::to_string(id));
        return command;
      case 3:
      case 4:
      case 5:
        command = policy(id, draw(8), draw(3));
        command.mutable_acl()->mutable_policy_set()->set_create(create);
        return command;
      case 6:
        command = role(id, draw(8), draw(6));
        command.mutable_acl()->mutable_role_set()->set_create(create);
        return command;
      default:
        command = token(id, draw(6), id == 5);
        auto& set = *command.mutable_acl()->mutable_token_set();
        set.set_create(create);
        if (create)
          set.mutable_token()->set_secret_id("secret" + std::to_string(random_()));
        return command;
    }
  }

  // Everything but the indexes, which each datacenter has of its own.
  template <class Rows>
  static std::string text_of(Rows rows) {
    std::string text;
    for (auto& row : rows) {
      row.clear_create_index();
      row.clear_modify_index();
      text += row.ShortDebugString() + "\n";
    }
    return text;
  }
  static std::string contents(const replica& of) {
    m::AclPolicies policies;
    m::AclRoles roles;
    m::AclTokens tokens;
    read_acl_policies(of.read(), policies);
    read_acl_roles(of.read(), {}, roles);
    read_acl_tokens(of.read(), {}, tokens);
    auto all = tokens.tokens();
    for (int i = all.size(); i-- > 0;) {
      if (all[i].local())
        all.DeleteSubrange(i, 1);
    }
    return text_of(policies.policies()) + text_of(roles.roles()) + text_of(all);
  }

  // As the replicator of 0.10.0 does it. Returns how many pieces there were.
  int copy(std::size_t rows_max) {
    int pieces = 0;
    for (bool more = true; more; ++pieces) {
      m::Command command;
      auto& copied = *command.mutable_acl()->mutable_copied();
      m::AclCopyQuery query;
      query.set_after(seen_);
      read_acl_copy(primary_.read(), query, copied, {.rows = rows_max});
      seen_ = copied.up_to();
      more = copied.more();
      EXPECT_EQ(other_.run(command).result.error(), "");
    }
    return pieces;
  }

  temporary_directory here_;
  temporary_directory there_;
  replica primary_{here_.path()};
  replica other_{there_.path()};
  std::mt19937 random_{1};
  std::uint64_t seen_ = 0;
};

TEST_F(acl_copy_test, has_what_the_primary_has) {
  auto own = token(9, 0, true);
  own.mutable_acl()->mutable_token_set()->mutable_token()->clear_policies();
  own.mutable_acl()->mutable_token_set()->mutable_token()->set_secret_id("of this one");
  own.mutable_acl()->mutable_token_set()->set_create(true);
  ASSERT_EQ(other_.run(own).result.error(), "");
  int pieces = 0;
  for (int round = 0; round < 150; ++round) {
    for (auto writes = random_() % 20; writes > 0; --writes)
      primary_.run(any_write());
    pieces += copy(1 + random_() % 4);
    ASSERT_EQ(contents(other_), contents(primary_)) << "round " << round;
    // Names and secrets lead to what has them, and nowhere else.
    m::AclPolicies policies;
    read_acl_policies(primary_.read(), policies);
    for (const auto& each : policies.policies())
      ASSERT_EQ(find_acl_policy_named(other_.read(), each.name())->id(), each.id());
    ASSERT_TRUE(find_acl_token_by_secret(other_.read(), "of this one"));
  }
  EXPECT_GT(pieces, 150 + 20);  // some in several
}

TEST_F(acl_copy_test, wakes_nobody_when_nothing_is_new) {
  auto first = policy(1, 1, 1);
  first.mutable_acl()->mutable_policy_set()->set_create(true);
  primary_.run(first);
  m::Command command;
  read_acl_copy(primary_.read(), {}, *command.mutable_acl()->mutable_copied());
  EXPECT_TRUE(other_.run(command).wakes(topics::acl));
  EXPECT_FALSE(other_.run(command).wakes(topics::acl));
}

}  // namespace
}  // namespace troupe::storage::tests::acl_copy_cases
