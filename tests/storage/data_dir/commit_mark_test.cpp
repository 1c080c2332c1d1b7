#include "storage/data_dir/commit_mark.hpp"

#include <cstdint>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::commit_mark_cases {
namespace {

using committed_and_target = std::pair<std::uint64_t, std::uint64_t>;

class commit_mark_test : public ::testing::Test {
 protected:
  // Two entries are applied, and a third is only in the log. Returns the marker of that moment.
  checked_fields run(bool is_complete) {
    store.machine().set_complete(is_complete);
    store.run_all({put("a", "1"), put("b", "2")});
    EXPECT_TRUE(store.log().append(std::vector{command_entry(3, put("c", "3"))}));
    return parse_checked_file(read_small_file(folder.path() / "state.trusted")).value();
  }
  committed_and_target plan_with(const checked_fields& marker) {
    store.close();
    EXPECT_TRUE(write_checked_file(folder.path() / "state.trusted", marker));
    return plan();
  }
  // Closes cleanly, without a replay.
  committed_and_target plan() const {
    const auto directory = data_directory::open(folder.path());
    const auto log = raft_log::open(*directory);
    const auto planned = (*state_machine::open(*directory, (*log)->view()))->planned_replay();
    return {planned.committed.value, planned.target.index.value};
  }

  temporary_directory folder;
  replica store{folder.path()};
};

TEST_F(commit_mark_test, is_exact_after_a_crash_and_a_failed_start) {
  EXPECT_EQ(plan_with(run(true)), committed_and_target(2, 2));
  EXPECT_EQ(plan(), committed_and_target(2, 2));
}

TEST_F(commit_mark_test, stays_a_lower_bound_after_a_reboot) {
  auto marker = run(true);
  marker["boot_id"] = "another";
  EXPECT_EQ(plan_with(marker), committed_and_target(2, 3));
  EXPECT_EQ(plan(), committed_and_target(2, 3));
}

TEST_F(commit_mark_test, is_a_lower_bound_while_the_server_catches_up) {
  EXPECT_EQ(plan_with(run(false)), committed_and_target(2, 3));
}

TEST_F(commit_mark_test, commits_nothing_if_the_log_lacks_its_entry) {
  auto marker = run(true);
  marker["commit_term"] = "7";
  EXPECT_EQ(plan_with(marker), committed_and_target(0, 3));
  marker["commit_index"] = "9";
  EXPECT_EQ(plan_with(marker), committed_and_target(0, 9));
}

TEST(policy_index, is_reported_before_the_write_is_visible_and_again_after_a_restart) {
  const temporary_directory folder;
  replica store(folder.path());
  std::vector<std::pair<std::uint64_t, std::uint64_t>> reported;  // with the applied index
  const auto note = [&](std::uint64_t index) { reported.emplace_back(index, store.index()); };
  store.machine().observe_policy(note);
  m::Command revocation;
  revocation.mutable_node_trust()->set_revoke("n1");
  store.run(revocation);
  store.run(put("a", "1"));
  store.close();
  ASSERT_TRUE(store.open());
  store.machine().observe_policy(note);
  EXPECT_EQ(reported, (decltype(reported){{0, 0}, {1, 0}, {1, 1}, {1, 2}}));
}

TEST(policy_index, ignores_a_new_token_also_after_a_restart_but_not_its_change_or_deletion) {
  const temporary_directory folder;
  replica store(folder.path());
  std::uint64_t reported = 0;
  m::Command command;
  auto& set = *command.mutable_acl()->mutable_token_set();
  set.set_create(true);
  set.mutable_token()->set_accessor_id("accessor");
  set.mutable_token()->set_secret_id("secret");
  EXPECT_FALSE(store.machine().facts().has_data);
  store.run(command);
  store.close();
  ASSERT_TRUE(store.open());
  store.machine().observe_policy([&](std::uint64_t index) { reported = index; });
  EXPECT_TRUE(store.machine().facts().has_data);
  EXPECT_EQ(reported, 0U);
  set.set_create(false);
  store.run(command);
  EXPECT_EQ(reported, 2U);
  command.mutable_acl()->set_token_delete("accessor");
  store.run(command);
  EXPECT_EQ(reported, 3U);
}

}  // namespace
}  // namespace troupe::storage::tests::commit_mark_cases
