#include "storage/kv/kv_folders.hpp"

#include <map>
#include <random>
#include <set>

#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::kv_folders_cases {
namespace {

class kv_folders : public ::testing::Test {
 protected:
  void fill(const std::string& folder, int keys) {
    std::vector<m::Command> all;
    for (int i = 0; i < keys; ++i)
      all.push_back(put(folder + std::to_string(i), "1"));
    store.run_all(all);
  }

  // By a look at every row.
  void expect_listed(const std::string& prefix) {
    const auto txn = store.read();
    std::set<std::string> names;
    std::uint64_t last = 0;
    for (auto rows = txn.scan<kv_table>(prefix); rows.next();) {
      const auto end = rows.key().find('/', prefix.size());
      names.emplace(rows.key().substr(0, end == std::string::npos ? end : end + 1));
      last = std::max(last, modify_index_of(rows.raw()));
    }
    for (auto rows = txn.scan<kv_tombstone_table>(prefix); rows.next();)
      last = std::max(last, rows.value());
    google::protobuf::RepeatedPtrField<std::string> listed;
    EXPECT_EQ(read_kv_keys(txn, prefix, "/", listed), names.empty() ? keys_index(txn) : last)
        << prefix;
    EXPECT_TRUE(std::ranges::equal(listed, names)) << prefix;
    EXPECT_GE(prefix_version(txn, prefix), last) << prefix;
  }

  void index_anew() {
    auto txn = write_transaction::open(const_cast<environment&>(store.machine().state()));
    note_removed_tree(*txn, "", 0);
    index_large_folders(*txn);
    ASSERT_TRUE(txn->commit());
  }

  temporary_directory directory;
  replica store{directory.path()};
};

TEST_F(kv_folders, are_listed_without_a_look_into_them) {
  fill("top/a/", 3000);
  fill("top/b/", 3000);
  for (const auto* prefix : {"", "top", "top/", "top/b"}) {
    auto txn = store.read();
    txn.limit_rows(10);
    google::protobuf::RepeatedPtrField<std::string> listed;
    EXPECT_EQ(read_kv_keys(txn, prefix, "/", listed), store.index()) << prefix;
    EXPECT_GT(txn.rows_left(), 0U) << prefix;
  }
}

TEST_F(kv_folders, have_the_index_of_their_last_change_whatever_comes_and_goes) {
  const std::vector<std::string> folders = {"a/", "a/b/", "a/b/c/", "a/c/", "ab/"};
  std::minstd_rand random(1);
  for (int step = 0; step < 120 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    const auto& folder = folders[random() % folders.size()];
    const auto key = folder + std::to_string(random() % 20);
    const auto kind = random() % 10;
    if (kind < 2)
      fill(folder, kind == 0 ? 1100 : 30);
    else if (kind == 2)
      store.run(kv(m::KvWrite::DELETE_TREE, key.substr(0, 1 + random() % key.size())));
    else if (kind == 3)
      index_anew();
    else
      store.run(kv(kind < 7 ? m::KvWrite::DELETE : m::KvWrite::SET, key, std::to_string(step)));
    for (const auto* prefix : {"a", "a/", "a/b", "a/b/", "a/b/c/", "ab/1"})
      expect_listed(prefix);
  }
  store.run(kv(m::KvWrite::DELETE_TREE, ""));
  EXPECT_FALSE(store.read().scan<index_table>(index_names::folder("")).next());
}

TEST_F(kv_folders, keep_their_version_until_they_change_and_never_get_it_back) {
  fill("a/", 2);
  const auto before = prefix_version(store.read(), "a/");
  store.run(put("b", "1"));
  EXPECT_EQ(prefix_version(store.read(), "a/"), before);
  store.run(kv(m::KvWrite::DELETE, "a/0"));
  m::Command reap;
  reap.mutable_reap_tombstones()->set_up_to_index(store.index());
  store.run(reap);
  EXPECT_EQ(store.prefix_index("a/"), before) << "which is why the index will not do";
  EXPECT_GT(prefix_version(store.read(), "a/"), before);
}

}  // namespace
}  // namespace troupe::storage::tests::kv_folders_cases
