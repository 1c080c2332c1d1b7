#include "actors/blocking_query/recent_changes.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::reads::recent_changes_cases {
namespace {

using names = std::vector<std::string>;

messages::ChangeSet change(std::uint64_t index, const std::vector<std::string>& topics) {
  messages::ChangeSet made;
  made.set_index(index);
  for (const auto& topic : topics) {
    auto& row = *made.add_rows();
    row.set_topic(topic);
    row.set_index(index);
  }
  return made;
}

names keys_since(const recent_changes& recent, std::uint64_t index, const std::string& prefix) {
  const auto found = recent.find({.topic = "kv/" + prefix, .is_prefix = true, .after = index});
  if (!found)
    return {"unknown"};
  names keys;
  for (const auto* row : found->rows)
    keys.push_back(row->topic().substr(3));
  return keys;
}

TEST(recent_changes, tells_each_change_after_an_index_in_order) {
  recent_changes recent(recent_changes::of::keys, nullptr);
  recent.add(change(3, {"kv/a"}));
  recent.listen();
  EXPECT_FALSE(recent.knows_since(3)) << "no state was looked at";
  recent.looked_at(5);
  recent.add(change(6, {"kv/a/1", "kv/a/2", "kv/b", "nodes"}));
  recent.add(change(9, {"checks", "kv/a/2"}));
  EXPECT_FALSE(recent.knows_since(4));
  EXPECT_TRUE(recent.knows_since(5));
  EXPECT_EQ(recent.find({.topic = "kv/b", .after = 5})->up_to, 9U);
  EXPECT_EQ(keys_since(recent, 5, "a/"), (names{"a/1", "a/2", "a/2"}));
  EXPECT_EQ(keys_since(recent, 6, "a/"), names{"a/2"});
  EXPECT_EQ(keys_since(recent, 5, ""), (names{"a/1", "a/2", "b", "a/2"}));
  EXPECT_EQ(keys_since(recent, 9, ""), names());
}

TEST(recent_changes, forgets_all_that_it_cannot_name) {
  recent_changes recent(recent_changes::of::keys, nullptr);
  recent.listen();
  recent.looked_at(1);
  recent.add(change(2, {"kv/a"}));
  auto tree = change(3, {});
  tree.add_subtrees("kv/t/");
  recent.add(tree);
  EXPECT_FALSE(recent.knows_since(2));
  EXPECT_TRUE(recent.knows_since(3));
  auto other_state = change(8, {});
  other_state.set_everything(true);
  recent.add(other_state);
  EXPECT_FALSE(recent.knows_since(7));
  EXPECT_EQ(keys_since(recent, 0, ""), names{"unknown"});
  EXPECT_EQ(keys_since(recent, 8, ""), names());
}

TEST(recent_changes, tells_much_in_pieces_that_leave_no_gap) {
  recent_changes recent(recent_changes::of::keys, nullptr);
  recent.listen();
  recent.looked_at(1);
  for (std::uint64_t index = 2; index <= 10; ++index) {
    auto large = change(index, {"kv/a", "kv/ab"});
    large.mutable_rows(0)->set_row(std::string(100'000, 'x'));
    recent.add(large);
  }
  std::uint64_t next = 2;
  for (std::uint64_t reached = 1; reached < 10;) {
    const auto piece = recent.find({.topic = "kv/a", .after = reached}).value();
    ASSERT_LE(piece.rows.size(), 2U);
    for (const auto* row : piece.rows)
      ASSERT_EQ(row->index(), next++);
    reached = piece.up_to;
  }
  EXPECT_EQ(next, 11U);
}

TEST(recent_changes, of_the_catalog_have_a_gap_where_a_batch_lacks_its_rows) {
  recent_changes recent(recent_changes::of::catalog, nullptr);
  recent.listen();
  recent.looked_at(1);
  auto lacking = change(2, {});
  lacking.set_lacks_catalog_rows(true);
  recent.add(lacking);
  recent.add(change(5, {"service/web"}));
  EXPECT_FALSE(recent.find({.topic = "service/web", .after = 1}));
  EXPECT_EQ(recent.find({.topic = "service/web", .after = 1, .touched_from = 5})->rows.size(), 1U)
      << "who waited meanwhile knows that the gap was none of theirs";
}

TEST(recent_changes, keeps_the_last_and_stops_when_nobody_asks) {
  key_watchers watchers;
  recent_changes recent(recent_changes::of::keys, &watchers, 2);
  EXPECT_FALSE(watchers.any());
  recent.listen();
  EXPECT_TRUE(watchers.any());
  recent.looked_at(1);
  recent.add(change(2, {"kv/a"}));
  recent.add(change(3, {"kv/b"}));
  recent.listen();  // somebody asks
  recent.add(change(4, {"kv/c"}));
  EXPECT_FALSE(recent.knows_since(1));
  EXPECT_EQ(keys_since(recent, 2, ""), (names{"b", "c"}));
  auto waits = recent.hold();
  recent.add(change(5, {"kv/d"}));
  recent.add(change(6, {"kv/e"}));
  EXPECT_TRUE(recent.knows_since(4)) << "somebody waits";
  waits.reset();
  recent.add(change(7, {"kv/f"}));
  EXPECT_FALSE(watchers.any());
  EXPECT_FALSE(recent.knows_since(7)) << "what comes now is not told";
  recent.listen();
  recent.looked_at(9);
  EXPECT_TRUE(recent.knows_since(9));
}

}  // namespace
}  // namespace troupe::actors::reads::recent_changes_cases
