#include "actors/rpc/results/shared_answers.hpp"

#include <gtest/gtest.h>

#include "actors/authorization/authorize.hpp"
#include "actors/rpc/results/encoded_answer.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/kv/kv.pb.h"
#include "messages/limits/queries.hpp"

namespace troupe::actors::shared_answers_cases {
namespace {

struct sized_answer final : written_answer {
  explicit sized_answer(std::size_t given) : size(given) {}
  std::size_t bytes() const override { return size; }
  std::size_t size;
};

class shared_answers_test : public ::testing::Test {
 protected:
  shared_answers::question_ptr ask(const std::string& words) {
    const auto known = shared_.find(words);
    return known ? known : shared_.add(words, encode_answer);
  }
  void answer(const std::string& words, std::size_t bytes, std::uint64_t index = 1) {
    shared_.keep(ask(words), {.written = std::make_shared<sized_answer>(bytes), .index = index});
  }
  void let_time_pass() { shared_.sweep(now_ += messages::limits::shared_answer_unused_min); }

  static constexpr std::size_t bytes_max = 12'000;
  cache_budget budget_{2 * bytes_max};  // half is reserved for other kinds
  shared_answers shared_{budget_};
  shared_answers::time_point now_;
};

TEST_F(shared_answers_test, who_asks_the_same_with_the_same_rights_has_one_question) {
  const auto one = shared_.variant(ask("a"), "reader");
  EXPECT_EQ(shared_.variant(ask("a"), "reader"), one);
  EXPECT_NE(shared_.variant(ask("a"), "writer"), one);
  EXPECT_NE(shared_.variant(ask("b"), "reader"), one);
  EXPECT_NE(ask("a"), one);
}

TEST_F(shared_answers_test, what_was_handed_over_is_kept_and_else_the_oldest_goes) {
  answer("owed", 4001);
  const auto receipt = shared_.hand_over(ask("owed")->answer.written);
  answer("old", 4000);
  answer("kept", 4000);
  answer("new", 4000);
  EXPECT_EQ(shared_.find("owed"), nullptr);
  EXPECT_EQ(shared_.find("old"), nullptr);
  EXPECT_NE(shared_.find("kept"), nullptr);
  EXPECT_EQ(shared_.fetch(receipt)->bytes(), 4001U);
  EXPECT_EQ(shared_.fetch(receipt), nullptr);
  EXPECT_EQ(shared_.fetch(77), nullptr);
  for (int i = 0; i < 20; ++i)
    ask("more " + std::to_string(i));
  EXPECT_LE(shared_.bytes(), bytes_max);
}

TEST_F(shared_answers_test, a_new_answer_takes_the_place_of_the_last_one) {
  answer("a", 10, 1);
  const auto before = ask("a")->answer.written;
  answer("a", 20, 2);
  EXPECT_EQ(before->bytes(), 10U);
  EXPECT_EQ(ask("a")->answer.written->bytes(), 20U);
  EXPECT_EQ(ask("a")->answer.index, 2U);
}

TEST_F(shared_answers_test, those_who_wait_keep_their_question_but_not_its_bytes) {
  const std::vector waiting = {ask("a"), ask("b"), ask("c")};
  for (const auto& each : waiting)
    answer(each->words, 8000);
  EXPECT_LE(shared_.bytes(), bytes_max);
  EXPECT_EQ(waiting[0]->answer.written, nullptr);
  EXPECT_EQ(ask("a"), waiting[0]);
}

TEST_F(shared_answers_test, what_nobody_asks_any_more_is_forgotten) {
  answer("once", 100);
  answer("often", 100);
  auto waiting = ask("waited for");
  for (int i = 0; i < 3; ++i) {
    let_time_pass();
    EXPECT_NE(ask("often")->answer.written, nullptr);
  }
  EXPECT_EQ(shared_.find("once"), nullptr);
  waiting.reset();
  let_time_pass();
  let_time_pass();
  EXPECT_EQ(shared_.find("waited for"), nullptr);
  EXPECT_EQ(shared_.bytes(), 0U);
}

TEST_F(shared_answers_test, a_sweep_returns_what_another_thread_has_claimed) {
  answer("a", 10'500);
  cache_account other(cache_kind::responses, budget_);
  other.set(other.bytes_max());
  EXPECT_GT(budget_.used(cache_kind::responses), bytes_max);
  let_time_pass();
  EXPECT_LE(budget_.used(cache_kind::responses), bytes_max);
}

TEST(shared_questions, are_bounded_in_number_too) {
  shared_answers shared;
  for (std::size_t i = 0; i <= messages::limits::shared_questions_max; ++i)
    shared.add(std::to_string(i), encode_answer);
  EXPECT_EQ(shared.find("0"), nullptr);
  EXPECT_NE(shared.find("1"), nullptr);
}

TEST(rights, are_the_same_for_the_same_rules_whatever_the_token) {
  const auto rights = [](std::string_view accessor, const char* rules) {
    messages::AclRights told;
    told.set_accessor_id(std::string(accessor));
    told.add_sources()->set_rules(rules);
    return caller_with(told, false)->rights;
  };
  const auto* const reads_a = R"(key "a" { policy = "read" })";
  EXPECT_EQ(rights("one", reads_a), rights("other", reads_a));
  EXPECT_NE(rights("one", reads_a), rights("one", R"(key "b" { policy = "read" })"));
  EXPECT_NE(rights("one", reads_a), rights(messages::acl::anonymous_accessor, reads_a));
}

messages::EncodedAnswer encoded(const std::string& key, const std::string& known_digest = {}) {
  messages::KvKeyNames rows;
  rows.add_keys(key);
  messages::RequestContext asked;
  asked.set_known_digest(known_digest);
  messages::QueryMeta meta;
  put_encoded(*encode_answer(rows), asked, meta);
  return meta.encoded();
}

TEST(encoded_answer, is_read_back_and_has_no_data_for_who_knows_it) {
  for (const auto& key : {std::string("a"), std::string(100'000, 'a')}) {
    const auto whole = encoded(key, encoded("another").digest());
    EXPECT_LT(whole.data().size(), 1000U);
    messages::KvKeyNames rows;
    ASSERT_TRUE(decode_answer(whole, rows));
    EXPECT_EQ(rows.keys(0), key);
    const auto known = encoded(key, whole.digest());
    EXPECT_EQ(known.digest(), whole.digest());
    EXPECT_EQ(known.data(), "");
    EXPECT_FALSE(decode_answer(known, rows)) << "it must not pass for an empty list";
  }
}

TEST(encoded_answer, is_refused_if_it_is_cut_or_lies_about_its_size) {
  const auto whole = encoded(std::string(100'000, 'a'));
  messages::KvKeyNames rows;
  for (const auto size : {whole.size() - 1, whole.size() + 1, UINT64_MAX}) {
    auto lying = whole;
    lying.set_size(size);
    EXPECT_FALSE(decode_answer(lying, rows)) << size;
  }
  auto cut = whole;
  cut.mutable_data()->pop_back();
  EXPECT_FALSE(decode_answer(cut, rows));
}

}  // namespace
}  // namespace troupe::actors::shared_answers_cases
