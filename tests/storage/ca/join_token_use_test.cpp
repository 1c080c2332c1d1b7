#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::join_token_use_cases {
namespace {

class join_token_use_test : public ::testing::Test {
 protected:
  bool use(const std::string& token, const std::string& by, std::int64_t now_ns = 1) {
    m::Command command;
    auto& one = *command.mutable_join_token_use();
    one.set_token_id(token);
    one.set_by(by);
    one.set_uses_max(2);
    one.set_ends_ns(100);
    one.set_now_ns(now_ns);
    return store_.run(command).result.done();
  }
  std::size_t kept() {
    std::size_t rows = 0;
    const auto txn = store_.read();
    for (auto each = txn.scan<join_token_table>(""); each.next();)
      ++rows;
    return rows;
  }

  temporary_directory here_;
  replica store_{here_.path()};
};

TEST_F(join_token_use_test, a_token_is_good_for_so_many_nodes_and_for_each_as_often_as_it_asks) {
  EXPECT_TRUE(use("t", "one"));
  EXPECT_TRUE(use("t", "one"));
  EXPECT_TRUE(use("t", "two"));
  EXPECT_FALSE(use("t", "three"));
  EXPECT_TRUE(use("t", "two"));
  EXPECT_TRUE(use("another", "three"));
}

TEST_F(join_token_use_test, what_has_ended_is_forgotten) {
  EXPECT_TRUE(use("t", "one"));
  EXPECT_EQ(kept(), 1U);
  EXPECT_TRUE(use("another", "two", 101));
  EXPECT_EQ(kept(), 1U);
}

TEST_F(join_token_use_test, a_token_without_a_name_is_refused) {
  EXPECT_FALSE(use("", "one"));
  EXPECT_FALSE(use(std::string(1000, 'x'), "one"));
}

}  // namespace
}  // namespace troupe::storage::tests::join_token_use_cases
