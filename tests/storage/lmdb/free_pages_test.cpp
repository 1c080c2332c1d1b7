#include "storage/lmdb/free_pages.hpp"

#include <map>
#include <random>

#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::free_pages_cases {
namespace {

void release_all(replica& store) {
  std::uint64_t page = 0;
  do {
    const auto next = store.machine().release_free_pages(page);
    ASSERT_TRUE(next) << next.error().detail;
    page = *next;
  } while (page != 0);
}

TEST(free_pages, are_released_once_no_reader_sees_them) {
  const temporary_directory here;
  replica store(here.path());
  const std::string value(100'000, 'v');
  for (int number = 0; number < 50; ++number)
    store.run(put("junk/" + std::to_string(number), value));
  {
    const auto reader = store.read();
    store.run(kv(m::KvWrite::DELETE_TREE, "junk/"));
    release_all(store);
    EXPECT_GT(allocated_bytes(store.machine().state()), 5'000'000U);
    EXPECT_EQ(read_kv_entry(reader, "junk/7").entry.value_or(m::KvEntry()).value(), value);
  }
  release_all(store);
  EXPECT_LT(allocated_bytes(store.machine().state()), 500'000U);
}

TEST(free_pages, a_release_changes_no_row) {
  const temporary_directory here;
  replica store(here.path());
  std::map<std::string, std::string> model;
  std::mt19937 random(1);
  for (int step = 0; step < 400; ++step) {
    const auto key = std::to_string(random() % 300);
    if (random() % 8 == 0) {
      store.run(kv(m::KvWrite::DELETE_TREE, key.substr(0, 2)));
      std::erase_if(model,
                    [&](const auto& each) { return each.first.starts_with(key.substr(0, 2)); });
    } else {
      model[key] = std::string(1 + (random() % 30'000), static_cast<char>('a' + (step % 26)));
      store.run(put(key, model[key]));
    }
    if (random() % 4 == 0)
      release_all(store);
  }
  store.close();
  ASSERT_TRUE(store.open());
  EXPECT_FALSE(store.machine().report().rebuilt);
  EXPECT_EQ(store.keys("").size(), model.size());
  for (const auto& [key, value] : model)
    EXPECT_EQ(store.value(key), value) << key;
}

}  // namespace
}  // namespace troupe::storage::tests::free_pages_cases
