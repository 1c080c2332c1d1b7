// What became of keys since an index: the same whether all rows are looked at or only those
// touched.
#include <algorithm>
#include <map>
#include <random>
#include <set>

#include "storage/kv/read_kv_news.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::kv_news_cases {
namespace {

using names = std::vector<std::string>;

std::string shown(const m::KvNews& news) {
  names all;
  for (const auto& entry : news.entries())
    all.push_back(entry.key() + "=" + entry.value() + "@" + std::to_string(entry.modify_index()));
  for (const auto& removal : news.removals())
    all.push_back("-" + removal.key() + "@" + std::to_string(removal.index()));
  std::sort(all.begin(), all.end());
  std::string text = news.is_whole() ? "all:" : "";
  for (const auto& each : all)
    text += (text.empty() ? "" : " ") + each;
  return text;
}

class kv_news_test : public ::testing::Test {
 protected:
  m::KvNews news(std::uint64_t after, const std::string& prefix = "", bool is_one_key = false) {
    m::KvNewsQuery query;
    query.set_prefix(prefix);
    query.set_is_one_key(is_one_key);
    m::KvNews out;
    read_kv_news(store.read(), query, after, nullptr, out);
    EXPECT_EQ(out.reached(), store.index());
    return out;
  }
  void reap(std::uint64_t up_to) {
    m::Command command;
    command.mutable_reap_tombstones()->set_up_to_index(up_to);
    store.run(command);
  }

  temporary_directory directory;
  replica store{directory.path()};
};

TEST_F(kv_news_test, tells_all_at_first_and_then_what_has_changed) {
  store.run(put("a", "1"));
  store.run(put("b", "1"));
  EXPECT_EQ(shown(news(0)), "all: a=1@1 b=1@2");
  EXPECT_EQ(shown(news(2)), "");
  store.run(put("a", "2"));
  store.run(kv(m::KvWrite::DELETE, "b"));
  EXPECT_EQ(shown(news(2)), "-b@4 a=2@3");
  EXPECT_EQ(shown(news(3)), "-b@4");
  EXPECT_EQ(shown(news(4)), "");
}

TEST_F(kv_news_test, tells_of_one_key_alone_if_asked) {
  store.run(put("a", "1"));
  store.run(put("ab", "1"));
  EXPECT_EQ(shown(news(0, "a", true)), "all: a=1@1");
  EXPECT_EQ(shown(news(0, "x", true)), "all:");
  store.run(put("ab", "2"));
  EXPECT_EQ(shown(news(2, "a", true)), "");
  store.run(kv(m::KvWrite::DELETE, "a"));
  EXPECT_EQ(shown(news(2, "a", true)), "-a@4");
  EXPECT_EQ(shown(news(2, "a")), "-a@4 ab=2@3");
}

TEST_F(kv_news_test, names_who_came_back_once) {
  store.run(put("a", "1"));
  store.run(kv(m::KvWrite::DELETE, "a"));
  store.run(put("a", "2"));
  EXPECT_EQ(shown(news(1)), "a=2@3");
}

TEST_F(kv_news_test, names_each_key_of_a_tree_and_tells_all_after_a_very_large_one) {
  for (const char* key : {"t/a", "t/b", "u"})
    store.run(put(key, "1"));
  store.run(kv(m::KvWrite::DELETE_TREE, "t/"));
  EXPECT_EQ(shown(news(3)), "-t/a@4 -t/b@4");
  std::vector<m::Command> many;
  for (std::size_t i = 0; i <= kv_topics_per_tree_max; ++i)
    many.push_back(put("t/" + std::to_string(i), "1"));
  store.run_all(many);
  const auto before = store.index();
  store.run(kv(m::KvWrite::DELETE_TREE, "t/"));
  EXPECT_EQ(shown(news(before)), "all: u=1@3");
  EXPECT_EQ(shown(news(store.index())), "");
}

TEST_F(kv_news_test, tells_all_once_it_has_forgotten_what_went) {
  store.run(put("a", "1"));
  store.run(put("b", "1"));
  store.run(kv(m::KvWrite::DELETE, "a"));
  store.run(put("b", "2"));
  store.run(kv(m::KvWrite::DELETE, "b"));
  reap(4);
  EXPECT_EQ(shown(news(2)), "all:");
  EXPECT_EQ(shown(news(3)), "-b@5");
  reap(6);
  EXPECT_EQ(shown(news(4)), "all:");
  EXPECT_EQ(shown(news(5)), "") << "what was forgotten is older";
}

TEST_F(kv_news_test, tells_all_to_who_has_seen_more_than_there_is) {
  store.run(put("a", "1"));
  EXPECT_EQ(shown(news(9)), "all: a=1@1");
}

// A version before 0.5.0 did not write down what it had forgotten.
TEST_F(kv_news_test, knows_nothing_of_what_went_before_an_upgrade) {
  store.run(put("a", "1"));
  store.run(put("b", "1"));
  {
    auto txn = write_transaction::open(const_cast<environment&>(store.machine().state()));
    ASSERT_TRUE(txn);
    txn->erase<index_table>(index_names::forgotten_removals);
    ASSERT_TRUE(txn->commit());
  }
  EXPECT_EQ(shown(news(1)), "all: a=1@1 b=1@2");
  EXPECT_EQ(shown(news(2)), "");
  store.run(kv(m::KvWrite::DELETE, "a"));
  EXPECT_EQ(shown(news(1)), "all: b=1@2");
  EXPECT_EQ(shown(news(2)), "-a@3");
}

// Whoever follows has what there is, wherever they begin and however often they ask.
TEST(kv_news_property, whoever_follows_has_what_there_is) {
  for (unsigned seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    const temporary_directory directory;
    replica store(directory.path());
    std::mt19937 random(seed);
    const auto pick = [&](auto& from) { return from[random() % std::size(from)]; };
    static const names keys = {
        "a", "a/1", "a/2", "b", std::string(600, 'l') + "1", std::string(600, 'l') + "2"};
    std::map<std::string, std::string> followed;
    std::uint64_t seen = 0;
    std::vector<m::RowChange> touched;
    for (int step = 0; step < 300; ++step) {
      const auto kind = random() % 20;
      m::Command command = put(pick(keys), std::to_string(random() % 3));
      if (kind < 5)
        command = kv(m::KvWrite::DELETE, pick(keys));
      else if (kind == 5)
        command = kv(m::KvWrite::DELETE_TREE, pick(keys).substr(0, 1));
      else if (kind == 6)
        command.mutable_reap_tombstones()->set_up_to_index(store.index() - random() % 5);
      const auto changes = store.run(command).changes;
      touched.insert(touched.end(), changes.rows.begin(), changes.rows.end());
      if (random() % 4 != 0)
        continue;
      m::KvNews out;
      known_changes known{{}, store.index()};
      for (const auto& each : touched)
        known.rows.push_back(&each);
      read_kv_news(store.read(), {}, seen, random() % 2 == 0 ? &known : nullptr, out);
      touched.clear();
      seen = out.reached();
      if (out.is_whole())
        followed.clear();
      std::map<std::string, std::uint64_t> written_at;
      for (const auto& entry : out.entries()) {
        followed[entry.key()] = entry.value();
        written_at[entry.key()] = entry.modify_index();
      }
      for (const auto& removal : out.removals()) {
        if (removal.index() > written_at[removal.key()])
          followed.erase(removal.key());
      }
      std::map<std::string, std::string> there;
      google::protobuf::RepeatedPtrField<m::KvEntry> all;
      read_kv_tree(store.read(), "", all);
      for (const auto& entry : all)
        there[entry.key()] = entry.value();
      ASSERT_EQ(followed, there) << step;
    }
  }
}

}  // namespace
}  // namespace troupe::storage::tests::kv_news_cases
