#include "actors/gossip_member/exclusion/verdict_core.hpp"

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

namespace troupe::actors::gossip::exclusion::verdict_cases {
namespace {

using namespace std::chrono_literals;
using numbers = std::set<int>;

// Nodes are numbered in ring order, so 4 to 9 observe 10.
class verdicts : public ::testing::Test {
 protected:
  verdicts() {
    for (int n = 0; n < 20; ++n)
      core_.set_member(names_.emplace_back("node." + std::to_string(n)), true);
    std::ranges::sort(names_, {}, position_of);
  }

  void report(const numbers& observers, const std::vector<int>& nodes) {
    observer_report made{++sequence_, {}};
    for (const int each : nodes)
      made.unresponsive.push_back(position_of(names_[each]));
    for (const int each : observers)
      core_.on_report(names_[each], made, now_);
  }

  numbers after(std::chrono::milliseconds time) {
    for (const auto end = now_ + time; now_ < end; now_ += decision_interval)
      changes_ += core_.decide(now_).unresponsive.empty() ? 0 : 1;
    numbers found;
    for (const auto& [position, each] : core_.verdicts())
      found.insert(static_cast<int>(std::ranges::find(names_, each.node) - names_.begin()));
    return found;
  }

  verdict_core core_{messages::exclusion_timing{}};
  std::vector<std::string> names_;
  time_point now_{1h};
  std::uint64_t sequence_ = 0;
  int changes_ = 0;
};

TEST_F(verdicts, need_a_majority_of_the_nodes_own_observers) {
  report({0, 1, 2, 3, 4, 5, 6, 11}, {10});
  EXPECT_EQ(after(1s), numbers{});
  report({7}, {10});
  EXPECT_EQ(after(325ms), numbers{});
  EXPECT_EQ(after(25ms), numbers{10});
}

TEST_F(verdicts, are_not_confirmed_by_other_nodes) {
  core_.adopt(names_[10], now_);
  EXPECT_EQ(after(3s), numbers{10});
  report({0, 1, 15}, {10});
  EXPECT_EQ(after(1s), numbers{});
}

TEST_F(verdicts, never_come_from_one_observer) {
  for (int n = 2; n < 20; ++n)
    core_.set_member(names_[n], false);
  report({0, 5, 6}, {1, 1, 1});
  EXPECT_EQ(after(1s), numbers{});
}

TEST_F(verdicts, take_a_rack_with_its_observers_in_one_change) {
  report({1, 2, 3, 4}, {7});
  EXPECT_EQ(after(300ms), numbers{});
  report({4, 5, 6}, {7, 8, 9, 10});
  EXPECT_EQ(after(350ms), (numbers{7, 8, 9, 10}));
  EXPECT_EQ(changes_, 1);
}

TEST_F(verdicts, spare_the_majority_when_both_sides_of_a_partition_report) {
  for (int n = 8; n < 20; ++n)
    core_.set_member(names_[n], false);
  report({0, 1, 2}, {3, 4, 5, 6, 7});
  after(300ms);
  report({3, 4, 5, 6, 7}, {0, 1, 2});
  EXPECT_EQ(after(1s), (numbers{0, 1, 2}));
  for (int n = 7; n >= 0; --n) {
    report({n}, {});
    after(50ms);
  }
  EXPECT_EQ(changes_, 1);
}

TEST_F(verdicts, ignore_a_report_that_is_withdrawn_or_overtaken) {
  report({4, 5, 6, 7}, {10});
  after(300ms);
  report({4, 5, 6, 7}, {});
  sequence_ = 0;
  report({4, 5, 6, 7}, {10});
  after(1s);
  EXPECT_EQ(changes_, 0);
}

TEST_F(verdicts, wait_for_withdrawals_after_a_stall_of_the_leader) {
  report({4, 5, 6, 7}, {10});
  after(100ms);
  now_ += 2s;
  EXPECT_EQ(after(50ms), numbers{});
  report({4, 5, 6, 7}, {});
  after(1s);
  EXPECT_EQ(changes_, 0);
}

TEST_F(verdicts, last_while_gossip_changes_the_ring_but_not_without_reports) {
  report({4, 5, 6, 7}, {10});
  after(500ms);
  core_.set_member(names_[7], false);
  core_.set_member(names_[10], false);
  EXPECT_EQ(after(2s), numbers{10});
  EXPECT_EQ(after(2s), numbers{});
  EXPECT_TRUE(core_.is_idle());
}

TEST_F(verdicts, hold_a_flapping_node_longer_each_time_and_then_forget) {
  const auto flap = [&](std::chrono::milliseconds hold) {
    report({4, 5, 6, 7, 8, 9}, {10});
    after(500ms);
    report({4, 5, 6}, {});
    EXPECT_EQ(after(hold), numbers{10});
    EXPECT_EQ(after(25ms), numbers{});
  };
  for (const auto hold : {0s, 2s, 4s, 8s, 16s, 30s, 30s})
    flap(hold);
  after(61s);
  flap(0s);
}

TEST_F(verdicts, do_not_hold_a_node_that_gossip_has_seen_fail_and_return) {
  for (int reboot = 0; reboot < 4; ++reboot) {
    report({4, 5, 6, 7, 8, 9}, {10});
    EXPECT_EQ(after(500ms), numbers{10});
    core_.set_member(names_[10], false);
    core_.set_member(names_[10], true);
    report({4, 5, 6, 7, 8, 9}, {});
    EXPECT_EQ(after(25ms), numbers{}) << reboot;
  }
}

TEST_F(verdicts, of_the_previous_leader_end_once_most_observers_have_withdrawn) {
  core_.adopt(names_[10], now_);
  report({4, 5, 6}, {});
  after(25ms);
  EXPECT_EQ(after(25ms), numbers{10});
  report({7}, {});
  report({8}, {10});
  after(25ms);
  EXPECT_EQ(after(25ms), numbers{10});
  report({8}, {});
  after(25ms);
  EXPECT_EQ(after(25ms), numbers{});
}

TEST_F(verdicts, of_the_previous_leader_need_confirmation) {
  core_.adopt(names_[10], now_);
  core_.adopt(names_[19], now_);
  EXPECT_EQ(after(3s), (numbers{10, 19}));
  report({4, 5, 6, 7}, {10});
  EXPECT_EQ(after(1s), numbers{10});
}

}  // namespace
}  // namespace troupe::actors::gossip::exclusion::verdict_cases
