// Keys that have an end: what the state keeps of it. Nothing here looks at a clock.
#include <chrono>

#include "messages/limits/kv.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::kv_end_cases {
namespace {

using namespace std::chrono_literals;
using std::chrono::nanoseconds;
using names = std::vector<std::string>;

constexpr std::int64_t noon_ms = 1'800'000'000'000;
constexpr std::int64_t noon = noon_ms * 1'000'000;

m::Command put_for(const std::string& key, nanoseconds ttl, const std::string& value = "1") {
  auto command = put(key, value);
  command.mutable_kv()->set_ttl(ttl.count());
  return command;
}

class kv_end_test : public ::testing::Test {
 protected:
  kv_end_test() { store.written_at_ms = noon_ms; }

  std::int64_t end_of(const std::string& key) const {
    const auto row = read_kv_entry(store.read(), key).entry;
    return row ? row->expires_at() : -1;
  }
  // Those that are over then.
  names over(nanoseconds after_noon, std::size_t keys_max = 100) const {
    names found;
    const auto txn = store.read();
    for (const auto& each : read_ended_keys(txn, noon + after_noon.count(), keys_max).keys) {
      found.push_back(each.key);
      EXPECT_EQ(each.modify_index, read_kv_entry(txn, each.key).entry.value().modify_index());
    }
    return found;
  }
  std::int64_t next(nanoseconds after_noon) const {
    const auto found = read_ended_keys(store.read(), noon + after_noon.count(), 100).next;
    return found == 0 ? 0 : found - noon;
  }

  temporary_directory directory;
  replica store{directory.path()};
};

TEST_F(kv_end_test, is_counted_from_the_time_of_the_log_entry) {
  store.run(put_for("a", 30s));
  EXPECT_EQ(end_of("a"), noon + nanoseconds(30s).count());
  store.written_at_ms += 5000;
  store.run(put_for("a", 30s));
  EXPECT_EQ(end_of("a"), noon + nanoseconds(35s).count());
  EXPECT_EQ(store.index_of("a"), 2U) << "another end is a change";
  EXPECT_EQ(over(35s - 1ns), names());
  EXPECT_EQ(over(35s), names{"a"});
}

TEST_F(kv_end_test, is_none_where_the_leader_does_not_say_when_it_wrote) {
  store.written_at_ms = 0;
  EXPECT_TRUE(store.run(put_for("a", 30s)).result.done());
  EXPECT_EQ(end_of("a"), 0);
  EXPECT_EQ(next(0s), 0);
}

TEST_F(kv_end_test, is_gone_with_the_next_write_without_one) {
  store.run(put_for("a", 30s));
  store.run(put("a", "1"));
  EXPECT_EQ(end_of("a"), 0);
  EXPECT_EQ(over(1h), names());
}

TEST_F(kv_end_test, is_no_gift_of_who_writes_the_row) {
  auto command = put("a", "1");
  command.mutable_kv()->mutable_entry()->set_expires_at(noon);
  store.run(command);
  EXPECT_EQ(end_of("a"), 0);
}

TEST_F(kv_end_test, keeps_its_bounds_whatever_the_log_says) {
  store.run(put_for("long", nanoseconds::max()));
  EXPECT_EQ(end_of("long"), noon + nanoseconds(m::limits::kv_ttl_max).count());
  store.run(put_for("negative", -1s));
  EXPECT_EQ(end_of("negative"), 0);
  store.written_at_ms = INT64_MAX / 1'000'000;
  store.run(put_for("late", 30s));
  EXPECT_EQ(end_of("late"), 0);
}

TEST_F(kv_end_test, those_that_are_over_come_in_their_order) {
  const std::string deep(3000, 'd');
  store.run(put_for("b", 20s));
  store.run(put_for("a", 30s));
  store.run(put_for(deep, 10s));
  store.run(put("c", "1"));
  EXPECT_EQ(over(1h), (names{deep, "b", "a"}));
  EXPECT_EQ(over(1h, 2), (names{deep, "b"}));
  EXPECT_EQ(next(0s), nanoseconds(10s).count());
  EXPECT_EQ(next(20s), nanoseconds(30s).count());
}

TEST_F(kv_end_test, goes_with_its_key_however_that_goes) {
  for (const char* key : {"a", "b", "t/1", "t/2"})
    store.run(put_for(key, 30s));
  store.run(kv(m::KvWrite::DELETE, "a"));
  auto gone = kv(m::KvWrite::DELETE_CAS, "b");
  gone.mutable_kv()->mutable_entry()->set_modify_index(2);
  store.run(gone);
  store.run(kv(m::KvWrite::DELETE_TREE, "t/"));
  EXPECT_EQ(over(1h), names());
}

TEST_F(kv_end_test, goes_with_a_very_large_tree) {
  std::vector<m::Command> many;
  for (std::size_t i = 0; i <= kv_topics_per_tree_max; ++i)
    many.push_back(put_for("t/" + std::to_string(i), 30s));
  store.run_all(many);
  EXPECT_EQ(over(1h, 5000).size(), many.size());
  store.run(kv(m::KvWrite::DELETE_TREE, ""));
  EXPECT_EQ(over(1h), names());
}

TEST_F(kv_end_test, is_kept_when_a_lock_is_lost_and_replaced_by_who_locks) {
  m::Command node;
  node.mutable_register_()->set_node("n1");
  node.mutable_register_()->set_address("10.0.0.1");
  store.run(node);
  m::Command session;
  session.mutable_session_create()->mutable_session()->set_id("s");
  session.mutable_session_create()->mutable_session()->set_node("n1");
  ASSERT_EQ(store.run(session).result.error(), "");
  auto lock = put_for("a", 30s);
  lock.mutable_kv()->set_verb(m::KvWrite::LOCK);
  lock.mutable_kv()->mutable_entry()->set_session("s");
  ASSERT_TRUE(store.run(lock).result.done());
  EXPECT_EQ(over(30s), names{"a"});
  m::Command end;
  end.mutable_session_destroy()->set_id("s");
  store.run(end);
  EXPECT_EQ(read_kv_entry(store.read(), "a").entry.value().session(), "");
  EXPECT_EQ(over(30s), names{"a"}) << "with the index that the release gave it";
}

TEST_F(kv_end_test, may_be_given_in_a_transaction) {
  m::Command txn;
  auto& op = *txn.mutable_txn()->add_ops()->mutable_kv();
  op.set_verb("set");
  op.set_key("a");
  op.set_ttl(nanoseconds(30s).count());
  ASSERT_TRUE(store.run(txn).result.done());
  EXPECT_EQ(end_of("a"), noon + nanoseconds(30s).count());
}

TEST_F(kv_end_test, stands_in_a_snapshot_and_in_the_log) {
  store.run(put_for("a", 30s));
  const auto before = store.dump();
  ASSERT_TRUE(store.machine().take_snapshot());
  store.run(put_for("b", 40s));
  const auto after = store.dump();
  EXPECT_NE(before, after);
  store.close();
  std::filesystem::remove(directory.path() / "state.trusted");
  ASSERT_TRUE(store.open());
  EXPECT_TRUE(store.machine().report().rebuilt);
  EXPECT_EQ(store.dump(), after);
  EXPECT_EQ(over(1h), (names{"a", "b"}));
}

}  // namespace
}  // namespace troupe::storage::tests::kv_end_cases
