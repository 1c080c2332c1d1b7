// Damage to a server's files, state hashes, and quorum recovery.
#include <atomic>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "storage/cluster/state_hash.hpp"
#include "storage/data_dir/checked_file.hpp"
#include "storage/data_dir/damaged_files.hpp"
#include "storage/data_dir/quorum_recovery.hpp"
#include "storage/data_dir/server_storage.hpp"
#include "storage/log/segment_format.hpp"
#include "storage/log_command.hpp"
#include "storage/meta.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::state_integrity_cases {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

std::string content_of(const std::filesystem::path& file) {
  std::ifstream stream(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(stream), {}};
}

void replace_in(const std::filesystem::path& file, const std::string& from, const std::string& to) {
  auto content = content_of(file);
  ASSERT_NE(content.find(from), std::string::npos);
  for (auto at = content.find(from); at != std::string::npos; at = content.find(from, at + 1))
    content.replace(at, to.size(), to);
  std::ofstream(file, std::ios::binary | std::ios::trunc) << content;
}

std::string hash_of(const replica& store) {
  const std::atomic<bool> cancelled{false};
  return hash_state(store.read(), cancelled).value_or("cancelled");
}

m::Command registration(int n) {
  m::Command command;
  auto& request = *command.mutable_register_();
  request.set_node("n" + std::to_string(n % 3));
  request.set_address("10.0.0." + std::to_string(n % 3 + 1));
  auto& service = *request.mutable_service();
  service.set_id("web" + std::to_string(n));
  service.set_service("web");
  service.add_tags("t" + std::to_string(n % 4));
  for (int i = 0; i < 20; ++i)
    (*service.mutable_meta())["key" + std::to_string(i)] = "value";
  return command;
}

m::RaftConfiguration servers_named(const std::vector<std::string>& ids) {
  m::RaftConfiguration servers;
  for (const auto& id : ids)
    servers.add_servers()->set_id(id);
  return servers;
}

class state_integrity_test : public ::testing::Test {
 protected:
  // The last value spans sectors, and its entry is in the log but not in the state.
  void write_and_stop(bool has_other_voters) {
    store.run(put("a", "first-value"));
    store.run(put("b", "second-value"));
    ASSERT_TRUE(store.log().append(
        std::vector{command_entry(3, put("c", "third-value" + std::string(2000, 'x')))}));
    store.close();
    ASSERT_TRUE(write_cluster_identity(folder.path() / "cluster-id",
                                       {.id = 7, .has_other_voters = has_other_voters}));
  }
  m::result<server_storage> open_server() const {
    return open_server_storage(*data_directory::open(folder.path()));
  }
  std::filesystem::path segment() const { return folder.path() / "log" / "000000000001.segment"; }

  temporary_directory folder;
  replica store{folder.path()};
};

TEST_F(state_integrity_test, equal_logs_give_equal_hashes_whatever_the_batches) {
  const temporary_directory other_folder;
  replica other(other_folder.path());
  std::vector<m::Command> commands;
  for (int n = 0; n < 40; ++n) {
    commands.push_back(registration(n));
    commands.push_back(put("k/" + std::to_string(n % 7), std::to_string(n)));
  }
  commands.push_back(kv(m::KvWrite::DELETE, "k/3"));
  store.run_all(commands);
  for (const auto& command : commands)
    other.run(command);
  EXPECT_EQ(hash_of(store), hash_of(other));
  store.run(put("limit", "1000"));
  other.run(put("limit", "9000"));
  EXPECT_NE(hash_of(store), hash_of(other));
}

TEST_F(state_integrity_test, the_first_cluster_id_counts_and_survives_a_restart) {
  for (const std::uint64_t id : {5U, 6U}) {
    m::Command command;
    command.mutable_cluster_id()->set_id(id);
    EXPECT_EQ(needed_vocabulary(command), 7U);
    EXPECT_EQ(store.run(command).result.done(), id == 5);
  }
  store.close();
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.machine().cluster_id(), 5U);
}

TEST_F(state_integrity_test, a_state_check_is_recognized_in_the_log) {
  m::Command command;
  command.mutable_state_check();
  m::LogEntry entry;
  entry.set_data(*to_log(command));
  EXPECT_TRUE(state_check_in(entry));
  entry.set_data(*to_log(put("a", "1")));
  EXPECT_FALSE(state_check_in(entry));
}

TEST_F(state_integrity_test, a_changed_state_file_is_set_aside_and_rebuilt) {
  store.run(put("limit", "limit=1000;"));
  store.close();
  replace_in(folder.path() / "state" / "data.mdb", "limit=1000;", "limit=9000;");
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.value("limit"), "limit=1000;");
  EXPECT_THAT(content_of(folder.path() / "damaged/1/state/data.mdb"), HasSubstr("limit=9000;"));
}

TEST_F(state_integrity_test, an_unfinished_replay_is_remembered_over_a_clean_stop) {
  write_and_stop(true);
  std::filesystem::remove(folder.path() / "state.trusted");
  for (int start = 0; start < 2; ++start) {
    const auto server = open_server();
    ASSERT_TRUE(server);
    EXPECT_EQ(server->machine->planned_replay().target.index.value, 3U);
  }
}

TEST_F(state_integrity_test, a_directory_name_does_not_turn_damage_into_a_version_mismatch) {
  write_and_stop(true);
  replace_in(segment(), "first-value", "FIRST-value");
  const temporary_directory parent;
  const auto named = parent.path() / "newer version";
  std::filesystem::copy(folder.path(), named, std::filesystem::copy_options::recursive);
  const auto server = open_server_storage(*data_directory::open(named));
  ASSERT_TRUE(server) << server.error().detail;
  EXPECT_TRUE(std::filesystem::exists(named / "damaged/1"));
}

TEST_F(state_integrity_test, a_log_with_a_newer_record_is_not_set_aside) {
  write_and_stop(true);
  const auto content = content_of(segment());
  auto last = *decode_batch(content, 1, segment_first_line.size());
  while (const auto next = decode_batch(content, 1, last.end))
    last = *next;
  batch_encoder newer;
  newer.add(static_cast<record_kind>(77), {1});
  std::ofstream(segment(), std::ios::binary)
      << content.substr(0, last.end) << newer.finish(1, last.end, last.number + 1);
  const auto server = open_server();
  ASSERT_FALSE(server);
  EXPECT_THAT(server.error().detail, HasSubstr("Start the version that wrote this data"));
  EXPECT_FALSE(std::filesystem::exists(folder.path() / "damaged"));
}

TEST_F(state_integrity_test, a_state_of_a_newer_format_is_refused_and_left_unchanged) {
  {
    auto txn = write_transaction::open(const_cast<environment&>(store.machine().state()));
    ASSERT_TRUE(txn);
    txn->put<meta_table>(meta_rows::format, number_key(state_format + 1));
    ASSERT_TRUE(txn->commit());
  }
  write_and_stop(true);
  const auto state_files = [&] {
    return content_of(folder.path() / "state.trusted") +
           content_of(folder.path() / "state/data.mdb");
  };
  const auto before = state_files();
  const auto server = open_server();
  ASSERT_FALSE(server);
  EXPECT_THAT(server.error().detail, HasSubstr("Start the version that wrote this data"));
  EXPECT_FALSE(std::filesystem::exists(folder.path() / "damaged"));
  EXPECT_TRUE(state_files() == before);
}

TEST_F(state_integrity_test, a_damaged_log_is_set_aside_only_if_others_have_the_data) {
  write_and_stop(false);
  std::filesystem::remove(folder.path() / "state.trusted");
  replace_in(segment(), "first-value", "FIRST-value");
  const auto alone = open_server();
  ASSERT_FALSE(alone);
  EXPECT_THAT(alone.error().detail, HasSubstr("data-dir export -salvage"));
  ASSERT_TRUE(
      write_cluster_identity(folder.path() / "cluster-id", {.id = 7, .has_other_voters = true}));
  const auto member = open_server();
  ASSERT_TRUE(member);
  EXPECT_TRUE(member->log->hard_state().refilling());
  EXPECT_FALSE(member->is_new);
  EXPECT_EQ(member->log->view().last_index().value, 0U);
  EXPECT_TRUE(std::filesystem::exists(folder.path() / "damaged/1/log/000000000001.segment"));
}

TEST_F(state_integrity_test, damage_below_the_state_costs_no_later_entry_even_after_a_crash) {
  write_and_stop(false);
  replace_in(segment(), "second-value", "SECOND-value");
  ASSERT_TRUE(open_server());
  std::filesystem::remove(folder.path() / "state.trusted");
  const auto server = open_server();
  ASSERT_TRUE(server);
  EXPECT_FALSE(server->log->hard_state().refilling());
  EXPECT_EQ(server->machine->applied().index.value, 2U);
  EXPECT_EQ(server->log->view().last_index().value, 3U);
}

TEST_F(state_integrity_test, a_damaged_last_batch_suspends_the_vote) {
  write_and_stop(true);
  replace_in(segment(), "third-value", "THIRD-value");
  const auto server = open_server();
  ASSERT_TRUE(server);
  EXPECT_EQ(server->log->view().last_index().value, 2U);
  EXPECT_TRUE(server->log->hard_state().refilling());
  EXPECT_THAT(server->warnings, Contains(HasSubstr("writes after entry 2 may be missing")));
}

// Otherwise a power cut of all servers would leave none that may vote.
TEST_F(state_integrity_test, a_torn_last_batch_does_not) {
  const auto mark_before = content_of(folder.path() / "log/end");
  write_and_stop(true);
  std::ofstream(folder.path() / "log/end", std::ios::binary) << mark_before;
  replace_in(segment(), std::string(2000, 'x'), std::string(1100, '\0'));
  const auto server = open_server();
  ASSERT_TRUE(server);
  EXPECT_EQ(server->log->view().last_index().value, 2U);
  EXPECT_FALSE(server->log->hard_state().refilling());
  EXPECT_THAT(server->warnings, Contains(HasSubstr("an interrupted write")));
}

TEST_F(state_integrity_test, only_the_newest_damaged_copies_are_kept) {
  store.close();
  const auto directory = data_directory::open(folder.path());
  std::filesystem::create_directories(directory->damaged() / "keep");
  for (int i = 0; i < 11; ++i)
    ASSERT_TRUE(set_aside(*directory, {}, "a test"));
  EXPECT_EQ(count_damaged_copies(*directory), damaged_copies_kept);
  for (const auto* name : {"9", "10", "11", "keep"})
    EXPECT_TRUE(std::filesystem::exists(directory->damaged() / name)) << name;
}

TEST_F(state_integrity_test, every_changed_bit_of_a_checked_file_is_noticed) {
  const auto file = folder.path() / "checked";
  ASSERT_TRUE(write_checked_file(file, {{"id", "12"}}));
  EXPECT_EQ(
      number_field(parse_checked_file(read_small_file(file)).value_or(checked_fields()), "id"),
      12U);
  const auto whole = content_of(file);
  for (std::size_t bit = 0; bit < whole.size() * 8; ++bit) {
    auto changed = whole;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << (bit % 8)));
    std::ofstream(file, std::ios::binary | std::ios::trunc) << changed;
    EXPECT_FALSE(parse_checked_file(read_small_file(file))) << bit;
  }
}

TEST_F(state_integrity_test, a_repeated_recovery_replaces_the_first_one) {
  write_and_stop(true);
  const auto directory = data_directory::open(folder.path());
  auto server = open_server_storage(*directory);
  ASSERT_TRUE(server);
  ASSERT_TRUE(recover_quorum(*directory, *server, servers_named({"s1", "typo"}), 1));
  ASSERT_TRUE(recover_quorum(*directory, *server, servers_named({"s1"}), 1));
  EXPECT_EQ(server->log->view().last_index().value, 4U);
  EXPECT_EQ(latest_configuration(*server).servers_size(), 1);
  EXPECT_EQ(
      parse_cluster_identity(read_small_file(directory->cluster_identity())),
      (cluster_identity{.id = 7, .generation = server->identity.generation, .recovery_index = 4}));
  EXPECT_EQ(messages::recoveries(server->identity.generation), 1U);
}

}  // namespace
}  // namespace troupe::storage::tests::state_integrity_cases
