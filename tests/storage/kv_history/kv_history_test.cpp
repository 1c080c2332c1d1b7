// History in virtual time, against a model that keeps every state.
#include "messages/limits/kv_history.hpp"

#include <map>
#include <random>

#include "messages/error_reason.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/kv/kv_change.hpp"
#include "storage/cluster/state_hash.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/read_history.hpp"
#include "storage/kv_history/review_rows.hpp"
#include "storage/kv_history/tracking_rows.hpp"
#include "storage/meta.hpp"
#include "storage/timeline/tables.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::kv_history_cases {
namespace {

using key_values = std::map<std::string, std::string>;
using reason = m::error_reason;

constexpr std::int64_t second_ns = 1'000'000'000;

m::KvScope scope_of(const std::string& name) {
  m::KvScope scope;
  scope.set_name(name);
  scope.set_is_prefix(name.empty() || name.ends_with('/'));
  return scope;
}

m::Command tracking(m::KvTrackingWrite::Verb verb, const std::string& prefix,
                    std::uint64_t max_bytes = 0, std::int64_t max_age = 0) {
  m::Command command;
  auto& write = *command.mutable_kv_tracking();
  write.set_verb(verb);
  write.set_prefix(prefix);
  write.set_max_bytes(max_bytes);
  write.set_max_age(max_age);
  return command;
}

m::Command track(const std::string& prefix, std::uint64_t max_bytes = 0, std::int64_t max_age = 0) {
  return tracking(m::KvTrackingWrite::TRACK, prefix, max_bytes, max_age);
}

m::Command rollback(const std::string& name, std::uint64_t index) {
  m::Command command;
  *command.mutable_kv_apply()->mutable_scope() = scope_of(name);
  command.mutable_kv_apply()->set_rollback_to(index);
  command.mutable_kv_apply()->set_force(true);
  return command;
}

void add_operation(m::Command& txn, const char* verb, const std::string& key,
                   const std::string& value = {}) {
  auto& op = *txn.mutable_txn()->add_ops()->mutable_kv();
  op.set_verb(verb);
  op.set_key(key);
  op.set_value(value);
}

class kv_history_test : public ::testing::Test {
 protected:
  kv_history_test() { store.written_at_ms = 1'800'000'000'000; }

  key_values current(const std::string& prefix) const {
    key_values found;
    for (const auto& key : store.keys(prefix))
      found[key] = store.value(key);
    return found;
  }

  m::result<key_values> at(const std::string& name, std::uint64_t index) const {
    m::KvValuesQuery query;
    *query.mutable_scope() = scope_of(name);
    query.set_at(index);
    m::KvValues out;
    if (const auto read = read_kv_values(store.read(), query, {}, out); !read)
      return read.error();
    key_values found;
    for (const auto& entry : out.entries())
      found[entry.key()] = entry.value();
    return found;
  }

  m::KvTracking tracked(const std::string& prefix) const {
    return store.read()
        .get<kv_tracked_table>(kv_tracked_table::key(prefix))
        .value_or(m::KvTracking());
  }

  template <class Table>
  std::size_t rows_in() const {
    std::size_t count = 0;
    store.read().for_each_stored(Table::slot, [&](auto, auto) { ++count; });
    return count;
  }

  temporary_directory folder;
  replica store{folder.path()};
};

m::Command random_command(std::mt19937& random, std::uint64_t index) {
  const std::string long_name(500, 'x');  // its table key is a digest
  const std::array<std::string, 8> keys = {
      "app/", "app/a",  "app/ab", "app/d/a", "app/d/" + long_name + "1", "app/d/" + long_name + "2",
      "apps", "other/a"};
  const auto key = [&] { return keys.at(random() % keys.size()); };
  const auto value = [&] {
    return std::string(random() % 3 * 40, static_cast<char>('a' + random() % 2));
  };
  m::Command command;
  switch (random() % 12) {
    case 0:
      return kv(m::KvWrite::DELETE, key());
    case 1:
      return kv(m::KvWrite::DELETE_TREE, random() % 4 == 0 ? "ap" : "app/d/");
    case 2:
      return rollback(random() % 2 == 0 ? key() : "app/d/",
                      index - random() % std::min<std::uint64_t>(index, 9));
    case 3:
      command.mutable_kv_history_trim();
      return command;
    case 4:
    case 5:
      for (int i = 0; i < 3; ++i)
        add_operation(command, random() % 3 == 0 ? "delete" : "set", key(), value());
      if (random() % 2 == 0)  // nested, and it may fail
        add_operation(command, "check-not-exists", key());
      return command;
    default:
      return put(key(), value());
  }
}

TEST_F(kv_history_test, every_kept_index_reads_as_it_was_on_every_server) {
  std::mt19937 random(102);  // NOLINT(cert-msc32-c,cert-msc51-cpp): repeatable
  const temporary_directory other_folder;
  replica other(other_folder.path());
  std::vector<m::LogEntry> entries;
  std::map<std::uint64_t, key_values> states;
  for (int step = 0; step < 400; ++step) {
    store.written_at_ms += random() % 40 == 0 ? 20'000 : 100;
    const auto command = step == 5 ? track("app/", 12'000, 30 * second_ns)
                                   : random_command(random, store.index() + 1);
    const auto outcome = store.run(command);
    entries.push_back(command_entry(store.index(), command));
    entries.back().set_written_at_ms(store.written_at_ms);
    states[store.index()] = current("app/");
    if (const auto& change = command.kv_apply(); command.has_kv_apply() && outcome.result.done()) {
      auto expected = states.at(change.rollback_to());
      std::erase_if(expected,
                    [&](const auto& each) { return !m::covers(change.scope(), each.first); });
      EXPECT_EQ(*at(change.scope().name(), store.index()), expected);
    }
    if (step < 5 || step % 7 != 0)
      continue;
    const auto kept = tracked("app/");
    if (kept.changes() > 0) {
      EXPECT_LT(kept.bytes() - change_header(store.read(), kept, kept.first()).bytes(),
                kept.max_bytes());
    }
    for (const auto& [index, state] : states) {
      const auto found = at("app/", index);
      if (index < kept.kept_from())
        ASSERT_TRUE(!found && found.error().reason == messages::reasons::history_gone) << index;
      else
        ASSERT_TRUE(found && *found == state) << "index " << index << " at step " << step;
    }
  }
  EXPECT_GT(tracked("app/").first(), 100U);
  ASSERT_TRUE(other.log().append(entries) && other.machine().apply(entries));  // in one batch
  const std::atomic<bool> cancelled = false;
  EXPECT_EQ(hash_state(store.read(), cancelled), hash_state(other.read(), cancelled));
}

m::Command locking(m::KvWrite::Verb verb, const std::string& key, const std::string& value) {
  auto command = kv(verb, key, value);
  command.mutable_kv()->mutable_entry()->set_session("s");
  return command;
}

// Keys are locked, rewritten, released, purged, pruned and undone.
class kv_review_test : public kv_history_test {
 protected:
  kv_review_test() {
    m::Command node;
    node.mutable_register_()->set_node("n1");
    node.mutable_register_()->set_address("10.0.0.1");
    m::Command session;
    session.mutable_session_create()->mutable_session()->set_id("s");
    session.mutable_session_create()->mutable_session()->set_node("n1");
    m::Command of_level_10;
    of_level_10.mutable_kv_resolve();
    store.run_all({of_level_10, node, session, track("app/")});
  }

  key_values held() const {
    auto found = current("app/");
    std::erase_if(found, [&](const auto& each) {
      return read_kv_entry(store.read(), each.first).entry->session().empty();
    });
    return found;
  }

  m::Command random_write(const std::string& key, std::uint64_t past) {
    const auto value = std::to_string(random() % 3);
    auto change = rollback("app/", 0);
    switch (random() % 9) {
      case 0:
        return kv(m::KvWrite::DELETE, key);
      case 1:
      case 2:
        return locking(m::KvWrite::LOCK, key, value);
      case 3:
        return locking(m::KvWrite::UNLOCK, key, value);
      case 4:
        return rollback("app/", past);
      case 5:
        change.mutable_kv_apply()->set_undo_of(past);
        return change;
      case 6:
        change.mutable_kv_apply()->set_prune(true);
        return change;
      default:
        return put(key, value);
    }
  }

  void expect_values(std::uint64_t index, const key_values& state, const key_values& locks) {
    m::KvValuesQuery query;
    *query.mutable_scope() = scope_of("app/");
    query.set_at(index);
    m::KvValues out;
    ASSERT_TRUE(read_kv_values(store.read(), query, {}, out));
    ASSERT_EQ(static_cast<std::size_t>(out.entries_size()), state.size()) << index;
    for (const auto& each : out.entries()) {
      if (each.unknown().empty())
        EXPECT_EQ(each.value(), state.at(each.key())) << index;
      else if (each.unknown() == m::kv_skip_reasons::held)
        EXPECT_TRUE(locks.contains(each.key())) << index;
      else
        EXPECT_TRUE(each.key() == "app/secret" && each.value().empty()) << index;
    }
  }

  std::mt19937 random{125};  // NOLINT(cert-msc32-c,cert-msc51-cpp): repeatable
};

TEST_F(kv_review_test, no_change_touches_a_held_key_and_known_values_are_exact) {
  const std::array<std::string, 3> keys = {"app/a", "app/" + std::string(600, 'x'), "app/secret"};
  auto purge = tracking(m::KvTrackingWrite::PURGE_KEY, "");
  purge.mutable_kv_tracking()->set_key("app/secret");
  std::map<std::uint64_t, std::pair<key_values, key_values>> states;
  for (int step = 0; step < 600; ++step) {
    const auto locks = held();
    const auto command = step % 100 == 99 ? purge
                                          : random_write(keys.at(random() % keys.size()),
                                                         store.index() - random() % 4);
    store.run(command);
    if (command.has_kv_apply()) {
      ASSERT_EQ(held(), locks) << step;
    }
    states[store.index()] = {current("app/"), held()};
    if (step % 25 != 24)
      continue;
    for (const auto& [index, state] : states)
      expect_values(index, state.first, state.second);
  }
  store.run(tracking(m::KvTrackingWrite::PURGE, "app/"));
  EXPECT_EQ(tracked("app/").bytes(), 0U);
  store.run(tracking(m::KvTrackingWrite::UNTRACK, "app/"));
  EXPECT_EQ(rows_in<kv_history_table>(), 0U);
}

TEST_F(kv_review_test, heartbeats_do_not_displace_history) {
  for (int i = 0; i < 100; ++i)
    store.run(locking(m::KvWrite::LOCK, "app/leader", std::to_string(i)));
  EXPECT_EQ(tracked("app/").changes(), 2U);
  store.run(tracking(m::KvTrackingWrite::UNTRACK, "app/"));
  EXPECT_EQ(rows_in<kv_history_table>(), 0U);
}

TEST_F(kv_review_test, an_undone_watch_lapses_and_the_oldest_goes_at_the_limit) {
  const auto watched = [](const std::string& key) {
    auto command = rollback(key, 0);
    command.mutable_kv_apply()->add_entries()->set_key(key);
    command.mutable_kv_apply()->mutable_watch()->add_services()->set_name("web");
    return command;
  };
  const auto is_recorded = [&](const std::string& key) {
    return read_watch(store.read(), scope_of(key), store.written_at_ms * 1'000'000).has_value();
  };
  store.run_all({watched("app/pending"), watched("app/undone")});
  store.run(rollback("app/", store.index() - 1));
  EXPECT_TRUE(is_recorded("app/undone"));
  store.written_at_ms += 3'601'000;
  EXPECT_TRUE(is_recorded("app/pending") && !is_recorded("app/undone"));

  std::vector<m::Command> more;
  for (std::size_t i = 1; i < m::limits::kv_watches_max; ++i)
    more.push_back(watched(std::to_string(i)));
  store.run_all(more);
  EXPECT_TRUE(is_recorded("app/pending"));
  store.run(watched("last"));
  EXPECT_FALSE(is_recorded("app/pending"));
  EXPECT_EQ(rows_in<kv_watch_table>(), m::limits::kv_watches_max);
}

TEST_F(kv_history_test, untracked_keys_and_ended_tracking_leave_no_row) {
  store.run_all({put("secret/a", "1"), track("app/"), put("secret/a", "2"), put("app", "1")});
  EXPECT_EQ(rows_in<kv_history_table>(), 0U);
  store.run_all({put("app/a", "1"), put("app/a", "2"), put("app/a", "2")});
  EXPECT_EQ(tracked("app/").changes(), 2U);
  store.run(tracking(m::KvTrackingWrite::UNTRACK, "app/"));
  EXPECT_EQ(rows_in<kv_history_table>() + rows_in<kv_tracked_table>(), 0U);
  EXPECT_EQ(at("app/", store.index()).error().reason, messages::reasons::not_tracked);
}

TEST_F(kv_history_test, the_deletion_of_a_large_tree_is_kept_beyond_the_size_limit) {
  std::vector<m::Command> writes;
  for (std::size_t i = 0; i <= kv_topics_per_tree_max; ++i)
    writes.push_back(put("app/" + std::to_string(i), "v"));
  store.run_all(writes);
  const auto before = current("app/");
  store.run_all({track("app/", 1024), kv(m::KvWrite::DELETE_TREE, "")});
  const auto index = store.index() - 1;
  for (const auto* part : {"app/1", "app/2", "app/"})
    EXPECT_EQ(store.run(rollback(part, index)).result.error(), "");
  EXPECT_EQ(current("app/"), before);
}

TEST_F(kv_history_test, a_rollback_reads_only_what_has_changed) {
  std::vector<m::Command> writes = {track("app/")};
  for (int i = 0; i < 2000; ++i)
    writes.push_back(put("app/" + std::to_string(i), "v"));
  store.run_all(writes);
  store.run(put("app/7", "changed"));
  auto txn = store.read();
  txn.limit_rows(40);
  const auto found = read_overwritten(txn, scope_of("app/"), store.index() - 1, store.index());
  EXPECT_TRUE(found && found->size() == 1 && txn.rows_left() > 0);
  // Beyond its limit, a read moves to a worker. That is no damage.
  EXPECT_TRUE(read_overwritten(txn, scope_of("app/"), 1, store.index()));
  EXPECT_TRUE(txn.rows_left() == 0 && !txn.failed());
}

TEST_F(kv_history_test, age_is_trimmed_when_it_is_due) {
  store.run(track("app/", 0, 10 * second_ns));
  EXPECT_EQ(next_history_trim(store.read()), 0);
  EXPECT_TRUE(store.run(put("app/a", "1")).wakes(topics::key_ends));
  store.written_at_ms = next_history_trim(store.read()) / 1'000'000;
  m::Command trim;
  trim.mutable_kv_history_trim();
  store.run(trim);
  EXPECT_EQ(tracked("app/").changes() + tracked("app/").bytes(), 0U);
  EXPECT_EQ(next_history_trim(store.read()), 0);
}

TEST_F(kv_history_test, a_busy_prefix_does_not_fill_the_timeline) {
  store.run(track("app/"));
  for (int i = 0; i < 200; ++i)
    store.run(put("app/a", std::to_string(i)));
  const std::size_t burst = m::limits::kv_timeline_burst;
  EXPECT_EQ(rows_in<timeline_table>(), 1 + burst);
  store.run(rollback("app/", 5));
  store.written_at_ms += 60'000;
  store.run_all({put("app/a", "x"), put("app/a", "y")});
  EXPECT_EQ(rows_in<timeline_table>(), 3 + burst);
}

TEST_F(kv_history_test, the_state_format_rises_and_never_falls) {
  store.run(track("app/"));
  m::Command of_level_8;
  of_level_8.mutable_cluster_adopt();
  store.run(of_level_8);
  EXPECT_EQ(meta_number(store.read(), meta_rows::format), 5U);
}

}  // namespace
}  // namespace troupe::storage::tests::kv_history_cases
