// A saved state on its way through the log: it takes the place of the state at one entry, alike on
// every server, and no index that a client has seen comes back.
#include <fcntl.h>

#include "storage/archive/archive.hpp"
#include "storage/data_dir/owned_descriptor.hpp"
#include "storage/read_indexes.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::restore_cases {
namespace {

namespace fs = std::filesystem;

m::Command step(const std::string& id) {
  m::Command command;
  command.mutable_restore()->set_id(id);
  return command;
}
m::Command begin(const std::string& id) {
  auto command = step(id);
  command.mutable_restore()->mutable_begin();
  return command;
}

// What whoever restores a file proposes.
std::vector<m::Command> steps(const fs::path& file, const std::string& id) {
  std::vector all = {begin(id)};
  auto reader = archive_reader::open(file);
  EXPECT_TRUE(reader) << reader.error().detail;
  std::uint64_t pieces = 0;
  for (auto rows = (*reader)->next(100); rows && *rows; rows = (*reader)->next(100)) {
    all.push_back(step(id));
    all.back().mutable_restore()->mutable_rows()->set_number(pieces++);
    *all.back().mutable_restore()->mutable_rows()->mutable_rows() = **rows;
  }
  all.push_back(step(id));
  auto& last = *all.back().mutable_restore()->mutable_finish();
  last.set_pieces(pieces);
  last.set_index((*reader)->facts().index());
  last.set_now_ns(1'797'854'400'000'000'000);
  return all;
}

std::uint64_t shown_index(const replica& of, const std::string& key) {
  return std::max(restored_index(of.read()), of.index_of(key));
}

class restore : public testing::Test {
 protected:
  void save(const replica& from) const {
    const owned_descriptor out(::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC, 0600));
    const auto saved = write_archive(from.read(), out.value(), 0);
    ASSERT_TRUE(saved) << saved.error().detail;
  }
  void run_all(replica& on, const std::vector<m::Command>& commands) const {
    for (const auto& command : commands)
      ASSERT_EQ(on.run(command).result.error(), "");
  }

  const temporary_directory folder;
  const fs::path file = folder.path() / "saved";
  replica state{folder.path() / "a"};
};

TEST_F(restore, puts_the_saved_state_in_place_at_its_last_step) {
  state.run(put("a", "saved"));
  state.run(put("b", "saved"));
  save(state);
  state.run(put("a", "later"));
  state.run(kv(m::KvWrite::DELETE, "b"));
  state.run(put("c", "later"));
  auto all = steps(file, "r1");
  const auto last = all.back();
  all.pop_back();
  run_all(state, all);
  EXPECT_EQ(state.value("a"), "later");
  state.run(put("d", "meanwhile"));
  const auto seen = shown_index(state, "a");
  const auto done = state.run(last);
  EXPECT_EQ(done.result.error(), "");
  EXPECT_TRUE(done.changes.everything);
  EXPECT_EQ(state.keys(""), (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(state.value("a"), "saved");
  EXPECT_GT(shown_index(state, "a"), seen);
  EXPECT_GT(shown_index(state, "d"), seen);
  const auto after = shown_index(state, "a");
  state.run(put("a", "new"));
  EXPECT_GT(shown_index(state, "a"), after);
}

TEST_F(restore, may_be_followed_by_others_and_outlives_the_server) {
  for (const auto* text : {"1", "2", "3"}) {
    state.run(put("k", text));
    save(state);
    state.run(put("k", "lost"));
    run_all(state, steps(file, std::string("restore ") + text));
    EXPECT_EQ(state.value("k"), text);
    state.close();
    ASSERT_TRUE(state.open());
    EXPECT_EQ(state.value("k"), text);
    fs::remove(folder.path() / "a" / "state.trusted");  // as after a crash: all of the log again
    state.close();
    fs::remove(folder.path() / "a" / "state.trusted");
    ASSERT_TRUE(state.open());
    EXPECT_EQ(state.value("k"), text);
  }
}

TEST_F(restore, of_an_older_datacenter_lets_indexes_go_on_above_both) {
  replica old(folder.path() / "old");
  for (int n = 0; n < 50; ++n)
    old.run(put("k", std::to_string(n)));
  save(old);
  run_all(state, steps(file, "r"));
  const auto first = shown_index(state, "k");
  EXPECT_GT(first, 50);
  EXPECT_LT(state.index(), 50);
  state.run(put("k", "new"));
  EXPECT_EQ(state.index_of("k"), first + 1);
  state.close();
  ASSERT_TRUE(state.open());
  state.run(put("k", "newer"));
  EXPECT_EQ(state.index_of("k"), first + 2);
}

TEST_F(restore, takes_steps_that_come_again_once) {
  state.run(put("a", "1"));
  save(state);
  for (const auto& command : steps(file, "r")) {
    EXPECT_EQ(state.run(command).result.error(), "");
    EXPECT_EQ(state.run(command).result.error(), "");
  }
  EXPECT_EQ(state.keys(""), std::vector<std::string>{"a"});
  state.run(put("b", "2"));
  EXPECT_EQ(state.run(steps(file, "r").back()).result.error(), "");
  EXPECT_EQ(state.value("b"), "2");
}

TEST_F(restore, refuses_what_does_not_follow_and_leaves_the_state_as_it_was) {
  state.run(put("a", "1"));
  save(state);
  const auto all = steps(file, "r");
  ASSERT_GT(all.size(), 3);
  EXPECT_NE(state.run(all[1]).result.error(), "");  // before the beginning
  state.run(all[0]);
  EXPECT_NE(state.run(all[2]).result.error(), "");      // a piece is missing
  EXPECT_NE(state.run(all.back()).result.error(), "");  // all are
  auto unsorted = all[1];
  *unsorted.mutable_restore()->mutable_rows()->mutable_rows()->add_rows() =
      all[1].restore().rows().rows().rows(0);
  EXPECT_NE(state.run(unsorted).result.error(), "");
  auto unknown = all[1];
  unknown.mutable_restore()->mutable_rows()->mutable_rows()->set_table("meta");
  EXPECT_NE(state.run(unknown).result.error(), "");
  state.run(begin("another"));
  EXPECT_NE(state.run(all[1]).result.error(), "");
  EXPECT_EQ(state.value("a"), "1");
  EXPECT_EQ(state.index_of("a"), 1);
}

TEST_F(restore, that_is_given_up_leaves_nothing) {
  state.run(put("a", "1"));
  save(state);
  const auto rows_beside = [this] {
    auto txn = state.read();
    txn.change_tables();
    int rows = 0;
    for (std::size_t slot = 1; slot < state_tables.size(); ++slot)
      txn.for_each_stored(slot, [&](auto, auto) { ++rows; });
    return rows;
  };
  auto all = steps(file, "r");
  all.pop_back();
  run_all(state, all);
  EXPECT_GT(rows_beside(), 0);
  auto abandon = step("r");
  abandon.mutable_restore()->mutable_abandon();
  state.run(abandon);
  EXPECT_EQ(rows_beside(), 0);

  run_all(state, all);
  const auto reap = [](std::uint64_t up_to) {
    m::Command command;
    command.mutable_reap_tombstones()->set_up_to_index(up_to);
    return command;
  };
  state.run(reap(state.index() - 1));
  EXPECT_GT(rows_beside(), 0);
  state.run(reap(state.index()));
  EXPECT_EQ(rows_beside(), 0);
  EXPECT_EQ(state.value("a"), "1");
}

TEST_F(restore, adopts_the_cluster_after_its_last_commit_and_across_a_restart) {
  state.run(put("a", "saved"));
  save(state);
  state.machine().observe_policy(
      [&](std::uint64_t) { EXPECT_FALSE(state.machine().facts().is_adopted); });
  run_all(state, steps(file, "r"));
  EXPECT_TRUE(state.machine().facts().is_adopted);
  state.close();
  ASSERT_TRUE(state.open());
  EXPECT_TRUE(state.machine().facts().is_adopted);
}

// One that was down gets the leader's own snapshot, perhaps in the middle.
TEST_F(restore, goes_on_where_a_snapshot_of_a_server_came_in_between) {
  state.run(put("a", "saved"));
  save(state);
  state.run(put("a", "later"));
  const auto all = steps(file, "r");
  for (std::size_t copied_before = 0; copied_before <= all.size(); ++copied_before) {
    const auto place = folder.path() / std::to_string(copied_before);
    replica one(place / "one");
    one.run(put("a", "later"));
    run_all(one, {all.begin(), all.begin() + static_cast<std::ptrdiff_t>(copied_before)});
    const auto taken = one.machine().take_snapshot();
    ASSERT_TRUE(taken) << taken.error().detail;

    replica other(place / "other");
    const auto received = other.machine().snapshots().receiving_path();
    fs::copy_file(taken->path, received);
    const auto adopted = other.machine().snapshots().adopt(received);
    ASSERT_TRUE(adopted) << adopted.error().detail;
    ASSERT_TRUE(other.log().reset_to(adopted->position));
    ASSERT_TRUE(other.machine().restore(*adopted));
    EXPECT_EQ(other.machine().facts().is_adopted, copied_before == all.size());
    for (auto* each : {&one, &other})
      run_all(*each, {all.begin() + static_cast<std::ptrdiff_t>(copied_before), all.end()});
    for (auto* each : {&one, &other}) {
      EXPECT_EQ(each->value("a"), "saved");
      each->run(put("a", "new"));
    }
    EXPECT_EQ(one.index_of("a"), other.index_of("a"));
  }
}

m::CaRootSet root(const std::string& id) {
  m::CaRootSet made;
  made.mutable_root()->set_id(id);
  made.mutable_root()->set_private_key("key of " + id);
  return made;
}

TEST_F(restore, goes_on_trusting_the_authority_that_was_there) {
  replica old(folder.path() / "old");
  m::Command first;
  *first.mutable_ca_root() = root("restored");
  old.run(first);
  save(old);
  *first.mutable_ca_root() = root("present");
  state.run(first);
  run_all(state, steps(file, "r"));
  const auto txn = state.read();
  EXPECT_EQ(txn.get<ca_root_table>("active")->root().id(), "restored");
  const auto former = txn.get<ca_root_table>(ca_root_table::key_of_former("present"));
  ASSERT_TRUE(former);
  EXPECT_FALSE(former->root().active());
  EXPECT_EQ(former->root().private_key(), "");
  EXPECT_GT(former->root().kept_until(), 1'797'854'400'000'000'000);
}

}  // namespace
}  // namespace troupe::storage::tests::restore_cases
