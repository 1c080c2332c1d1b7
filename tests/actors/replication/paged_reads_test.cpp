// The paged reads that replicators depend on, against real states.
#include <cstddef>
#include <cstdint>
#include <map>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "actors/acl/acl_inventory.hpp"
#include "storage/acl/acl_copy.hpp"
#include "storage/acl/read_acl.hpp"
#include "storage/cluster/replication_sources.hpp"
#include "storage/log_command.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::actors::replication::paged_reads_cases {
namespace {

namespace m = messages;
using storage::tests::kv;
using storage::tests::put;
using storage::tests::replica;

class paged_reads : public ::testing::Test {
 protected:
  m::Command any_acl_write() {
    const auto id = std::to_string(random_() % 8);
    m::Command command;
    auto& write = *command.mutable_acl();
    const auto kind = random_() % 8;
    if (kind == 0) {
      write.set_policy_delete("p" + id);
    } else if (kind == 1) {
      write.set_role_delete("r" + id);
    } else if (kind == 2) {
      write.set_token_delete("t" + id);
    } else if (kind <= 4) {
      write.mutable_policy_set()->set_create(kind == 3);
      write.mutable_policy_set()->mutable_policy()->set_id("p" + id);
      write.mutable_policy_set()->mutable_policy()->set_name(std::to_string(random_() % 9));
    } else if (kind == 5) {
      write.mutable_role_set()->set_create(random_() % 2 == 0);
      write.mutable_role_set()->mutable_role()->set_id("r" + id);
      write.mutable_role_set()->mutable_role()->set_name(std::to_string(random_() % 9));
    } else {
      write.mutable_token_set()->set_create(true);
      write.mutable_token_set()->mutable_token()->set_accessor_id("t" + id);
      write.mutable_token_set()->mutable_token()->set_secret_id(std::to_string(random_()));
      write.mutable_token_set()->mutable_token()->set_local(id == "0");
    }
    return command;
  }

  static std::string acl_rows_of(const replica& state) {
    m::AclCopy all;
    storage::read_acl_copy(state.read(), {}, all);
    std::string text;
    for (const auto& command : acl_inventory().take_rows(all))
      text += command.ShortDebugString();
    return text;
  }

  // One round of the ACL replicator. Returns the number of commands.
  std::size_t replicate_acls(const storage::acl_page_limits& most, bool with_retention_list) {
    std::size_t count = 0;
    const auto run = [&](const std::vector<m::Command>& commands) {
      for (const auto& command : commands)
        EXPECT_EQ(secondary_.run(command).result.error(), "");
      count += commands.size();
    };
    m::AclCopyQuery query;
    query.set_without_ids(true);
    m::AclCopy page;
    do {
      query.set_after(seen_);
      page.Clear();
      storage::read_acl_copy(primary_.read(), query, page, most);
      seen_ = page.up_to();
      run(inventory_.take_rows(page));
    } while (page.more());
    if (!page.has_row_count() || page.row_count() == inventory_.size())
      return count;
    query.set_ids_only(true);
    do {
      page.Clear();
      storage::read_acl_copy(primary_.read(), query, page, most);
      inventory_.confirm(page);
      query.set_ids_after(page.last_id());
    } while (!page.last_id().empty());
    const auto removals = inventory_.take_removals();
    EXPECT_EQ(storage::needed_vocabulary(removals.at(0)), 7U);
    run(with_retention_list ? std::vector{inventory_.retention_list()} : removals);
    return count;
  }

  // Applies the primary's changes under "a/" to `keys`. False: they are not all known.
  bool follow_keys(std::map<std::string, std::string>& keys, m::KvPage page) {
    m::KvChanges changes;
    do {
      changes.Clear();
      storage::read_kv_changes(primary_.read(), "a/", seen_, page, changes);
      EXPECT_LE(changes.entries_size() + changes.deleted_size(), static_cast<int>(page.limit()));
      for (const auto& entry : changes.entries())
        keys[entry.key()] = entry.value();
      for (const auto& key : changes.deleted())
        keys.erase(key);
      page.set_after(changes.last());
    } while (!changes.last().empty());
    seen_ = changes.reached();
    return !changes.incomplete();
  }

  tests::temporary_directory primary_directory_;
  tests::temporary_directory secondary_directory_;
  replica primary_{primary_directory_.path()};
  replica secondary_{secondary_directory_.path()};
  std::mt19937_64 random_{1};
  acl_inventory inventory_;
  std::uint64_t seen_ = 0;
};

TEST_F(paged_reads, of_acls_make_the_secondary_equal_and_write_only_differences) {
  for (int round = 0; round < 150; ++round) {
    for (auto writes = random_() % 20; writes > 0; --writes)
      primary_.run(any_acl_write());
    const storage::acl_page_limits most{
        .rows = 1 + random_() % 5, .bytes = 1 + random_() % 300, .ids = 1 + random_() % 5};
    replicate_acls(most, round % 3 == 0);
    ASSERT_EQ(acl_rows_of(secondary_), acl_rows_of(primary_)) << "round " << round;
    m::AclPolicies policies;
    storage::read_acl_policies(primary_.read(), policies);
    for (const auto& each : policies.policies()) {
      const auto named = storage::find_acl_policy_named(secondary_.read(), each.name());
      ASSERT_EQ(named.value_or(m::AclPolicy()).id(), each.id());
    }
    seen_ = 0;
    ASSERT_EQ(replicate_acls(most, false), 0U) << "round " << round;
  }
}

TEST_F(paged_reads, of_key_changes_add_up_to_the_source) {
  std::map<std::string, std::string> written;
  std::map<std::string, std::string> followed;
  for (int round = 0; round < 100; ++round) {
    for (auto writes = random_() % 20; writes > 0; --writes) {
      const auto key = "a/" + std::to_string(random_() % 15);
      if (random_() % 3 == 0) {
        primary_.run(kv(m::KvWrite::DELETE, key));
        written.erase(key);
      } else {
        primary_.run(put(key, written[key] = std::to_string(random_())));
      }
    }
    primary_.run(put("b", std::to_string(round)));
    m::KvPage page;
    page.set_limit(static_cast<std::uint32_t>(1 + random_() % 5));
    page.set_bytes_max(random_() % 100);
    ASSERT_TRUE(follow_keys(followed, page));
    ASSERT_EQ(followed, written) << "round " << round;
  }
  primary_.run(kv(m::KvWrite::DELETE_TREE, "a/"));
  m::Command reap;
  reap.mutable_reap_tombstones()->set_up_to_index(primary_.index());
  primary_.run(reap);
  EXPECT_FALSE(follow_keys(followed, {}));
}

TEST_F(paged_reads, follow_a_source_that_is_recorded_once_and_replaced_only_on_request) {
  const auto set = [&](std::uint64_t id, bool replace) {
    m::Command command;
    command.mutable_replication_source()->mutable_source()->set_datacenter("dc1");
    command.mutable_replication_source()->mutable_source()->set_cluster_id(id);
    command.mutable_replication_source()->set_replace(replace);
    EXPECT_EQ(storage::needed_vocabulary(command), 7U);
    const bool done = secondary_.run(command).result.done();
    m::ReplicationStatus status;
    storage::read_replication_sources(secondary_.read(), status);
    return (done ? "done " : "refused ") +
           (status.sources().empty() ? "none" : std::to_string(status.sources(0).cluster_id()));
  };
  EXPECT_EQ(set(5, true), "refused none");
  EXPECT_EQ(set(5, false), "done 5");
  EXPECT_EQ(set(6, false), "refused 5");
  EXPECT_EQ(set(6, true), "done 6");
  EXPECT_EQ(set(0, true), "done none");
}

}  // namespace
}  // namespace troupe::actors::replication::paged_reads_cases
