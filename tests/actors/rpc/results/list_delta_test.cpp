#include <algorithm>
#include <random>

#include <google/protobuf/util/message_differencer.h>
#include <gtest/gtest.h>

#include "actors/rpc/results/encoded_answer.hpp"
#include "actors/rpc/results/received_list.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/limits/queries.hpp"

namespace troupe::actors::list_delta_cases {
namespace {

using google::protobuf::util::MessageDifferencer;
using messages::EncodedAnswer;
using messages::ServiceHealth;

class list_deltas : public ::testing::Test {
 protected:
  static constexpr int rows_min = 20;

  list_deltas() {
    while (list_.instances_size() < rows_min)
      fill(*list_.add_instances());
  }

  int below(int bound) { return static_cast<int>(random_() % static_cast<unsigned>(bound)); }
  void fill(messages::CheckServiceNode& row) {
    row.mutable_node()->set_node(std::string(1000, 'n'));
    for (const char* key : {"a", "b", "c"})
      (*row.mutable_node()->mutable_meta())[key] = std::to_string(random_());
  }
  void edit() {
    auto& rows = *list_.mutable_instances();
    const int at = below(rows.size());
    const int kind = below(8);
    if (kind == 0)
      fill(rows[at]);
    else if (kind == 1)
      fill(*rows.Add());
    else if (kind == 2)
      *rows.Add() = rows[at];
    else if (kind == 3)
      std::shuffle(rows.pointer_begin() + at, rows.pointer_end(), random_);
    else if (kind == 4)
      list_.set_elsewhere(std::to_string(random_()));
    else if (rows.size() > rows_min)
      rows.DeleteSubrange(at, 1);
  }
  // A reader passes the rows in either way.
  void write() {
    auto answer = list_;
    row_list rows;
    if (below(2) == 0) {
      rows.field = ServiceHealth::kInstancesFieldNumber;
      for (const auto& row : answer.instances())
        rows.rows.push_back(
            std::make_shared<shared_row>(std::make_unique<messages::CheckServiceNode>(row)));
      answer.clear_instances();
    }
    written_ = encode_answer(answer, rows, written_);
  }
  void change_a_row() {
    fill(*list_.mutable_instances(7));
    write();
  }
  EncodedAnswer sent_to(const received_list_ptr& base) const {
    messages::RequestContext asked;
    asked.mutable_delta()->set_base(base ? base->digest : "");
    messages::QueryMeta meta;
    put_encoded(*written_, asked, meta);
    return meta.encoded();
  }
  received_list_ptr received(const received_list_ptr& base = {}) const {
    return decode_list(sent_to(base), list_, base.get());
  }
  bool is_current(const received_list& list) const {
    ServiceHealth copy;
    list.copy_into(copy);
    return MessageDifferencer::Equals(copy, list_);
  }

  std::mt19937 random_{63};
  ServiceHealth list_;
  written_ptr written_;
};

TEST_F(list_deltas, rebuild_the_list_from_any_earlier_version) {
  write();
  const auto before = received_lists_account().bytes();
  std::vector<received_list_ptr> held(4, received());
  int deltas = 0;
  for (int step = 0; step < 200; ++step) {
    for (int edits = below(3); edits >= 0; --edits)
      edit();
    write();
    auto& base = held[random_() % held.size()];
    const auto sent = sent_to(base);
    deltas += sent.copies().empty() ? 0 : 1;
    if (sent.digest() != base->digest)
      base = received(base);
    ASSERT_TRUE(base && is_current(*base)) << step;
    ServiceHealth whole;  // as earlier releases read it
    ASSERT_TRUE(decode_answer(sent_to(nullptr), whole) && MessageDifferencer::Equals(whole, list_))
        << step;
  }
  EXPECT_GT(deltas, 150);
  held.clear();
  EXPECT_EQ(received_lists_account().bytes(), before);
}

TEST_F(list_deltas, unrelated_lists_share_equal_rows_and_count_them_once) {
  write();
  const auto first = received();
  const auto counted = received_lists_account().bytes();
  EXPECT_GE(counted, first->bytes);
  change_a_row();
  const auto second = received();
  EXPECT_TRUE(is_current(*second));
  EXPECT_EQ(first->rows.rows.at(6), second->rows.rows.at(6));
  EXPECT_LT(received_lists_account().bytes() - counted, first->bytes / 10);
}

TEST_F(list_deltas, never_make_a_wrong_list_when_corrupt) {
  write();
  const auto base = received();
  change_a_row();
  const auto good = sent_to(base);
  ServiceHealth partial;
  EXPECT_FALSE(decode_answer(good, partial));
  EXPECT_FALSE(decode_list(good, list_, nullptr));
  const auto bytes = good.SerializeAsString();
  int refused = 0;
  for (std::size_t step = 0; step < 4 * bytes.size(); ++step) {
    auto damaged = bytes;
    damaged[step / 4] = static_cast<char>(random_());
    EncodedAnswer bad;
    if (!bad.ParseFromString(damaged))
      continue;
    const auto list = decode_list(bad, list_, base.get());
    ASSERT_TRUE(!list || is_current(*list)) << step;
    refused += list ? 0 : 1;
  }
  EXPECT_GT(refused, 1000);
  using messages::CopiedRows;
  for (const auto set : {&CopiedRows::set_from, &CopiedRows::set_to, &CopiedRows::set_count}) {
    for (const auto value : {0U, 9U, 20U, UINT32_MAX}) {
      auto bad = good;
      (bad.mutable_copies(1)->*set)(value);
      EXPECT_FALSE(decode_list(bad, list_, base.get())) << value;
    }
  }
}

TEST_F(list_deltas, reach_back_a_bounded_number_of_versions_and_share_rows_beyond) {
  write();
  const auto base = received();
  for (std::size_t age = 1; age <= messages::limits::delta_history_max + 1; ++age) {
    change_a_row();
    EXPECT_EQ(sent_to(base).size() < 2000, age <= messages::limits::delta_history_max) << age;
    EXPECT_EQ(received(base)->rows.rows.back(), base->rows.rows.back());
  }
}

TEST_F(list_deltas, begin_for_a_small_list_once_it_has_changed) {
  list_.mutable_instances()->DeleteSubrange(0, 10);
  write();
  EXPECT_EQ(sent_to(nullptr).list_field(), 0U);
  change_a_row();
  const auto base = received();
  change_a_row();
  EXPECT_EQ(sent_to(base).copies_size(), 2);
}

TEST_F(list_deltas, outlast_a_long_wait_but_only_for_the_same_permissions) {
  shared_answers shared;
  shared_answers::time_point now;
  const auto let_time_pass = [&] {
    for (int sweep = 0; sweep < 40; ++sweep)
      shared.sweep(now += messages::limits::shared_answer_unused_min);
  };
  auto watched = shared.add("web", encode_answer);
  write();
  const auto base = received();
  shared.keep(shared.variant(watched, "reader"), {.written = written_, .version = 5});
  let_time_pass();
  EXPECT_LT(shared.bytes(), 2000U);
  for (const std::string rights : {"reader", "other"}) {
    const auto kept = shared.variant(watched, rights)->answer;
    EXPECT_NE(kept.version, 5U);
    written_ = kept.written;
    change_a_row();
    EXPECT_EQ(sent_to(base).copies().empty(), rights == "other");
  }
  watched.reset();
  let_time_pass();
  EXPECT_EQ(shared.bytes(), 0U);
}

}  // namespace
}  // namespace troupe::actors::list_delta_cases
