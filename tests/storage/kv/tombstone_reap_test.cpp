#include "storage/kv/tombstone_reap.hpp"

#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::tombstone_reap_cases {
namespace {

TEST(tombstone_reap, removes_more_than_a_transaction_may_and_keeps_the_newer) {
  const temporary_directory here;
  replica store(here.path());
  const auto delete_keys = [&](int first) {
    std::vector<m::Command> commands;
    for (int number = first; number < 6000; number += 2) {
      // Long keys are stored in the order of their hashes.
      const auto key = std::string(number % 3 == 0 ? 600 : 1, 'k') + std::to_string(number);
      commands.push_back(put(key, "1"));
      commands.push_back(kv(m::KvWrite::DELETE, key));
    }
    store.run_all(commands);
  };
  delete_keys(0);
  const auto last_old = store.index();
  delete_keys(1);
  m::Command reap;
  reap.mutable_reap_tombstones()->set_up_to_index(last_old);
  store.run(reap);
  const auto txn = store.read();
  int left = 0;
  for (auto rows = txn.scan<kv_tombstone_table>(); rows.next(); ++left)
    EXPECT_GT(rows.value(), last_old);
  EXPECT_EQ(left, 3000);
}

}  // namespace
}  // namespace troupe::storage::tests::tombstone_reap_cases
