#include "actors/gossip_member/exclusion/observer_core.hpp"

#include <map>
#include <set>

#include <gtest/gtest.h>

namespace troupe::actors::gossip::exclusion::observer_cases {
namespace {

using namespace std::chrono_literals;
using kind = wire::observer_probe::kind;
using positions = std::vector<ring_position>;

class observer : public ::testing::Test {
 protected:
  observer() {
    observe({1, 2, 3});
    run(900ms);
  }

  void observe(const positions& nodes) {
    std::vector<subject> subjects;
    for (const auto each : nodes)
      subjects.push_back({each, {}});
    core_.set_subjects(subjects, now_);
  }

  // The core runs only at its deadlines and when a response arrives.
  void run(std::chrono::milliseconds time) {
    for (const auto end = now_ + time; now_ < end; now_ += 1ms) {
      if (now_ >= core_.next_deadline())
        take_output();
      while (!responses_.empty() && responses_.begin()->first <= now_) {
        core_.on_probe(responses_.extract(responses_.begin()).mapped(), now_);
        take_output();
      }
    }
  }

  void take_output() {
    for (auto [to, probe] : core_.take_probes(now_)) {
      probe.type = stopping_.contains(probe.subject) ? kind::opt_out : kind::response;
      if (!silent_.contains(probe.subject))
        responses_.emplace(now_ + delays_[probe.subject], probe);
    }
    if (const auto report = core_.take_report(now_))
      reports_.push_back(report->unresponsive);
  }

  // The probes' timestamps wrap during each test.
  time_point now_{std::chrono::milliseconds{(std::int64_t{1} << 32) - 1000}};
  observer_core core_{{}, 0, now_};
  std::set<ring_position> silent_;
  std::set<ring_position> stopping_;
  std::map<ring_position, std::chrono::milliseconds> delays_;
  std::multimap<time_point, wire::observer_probe> responses_;
  std::vector<positions> reports_;
};

TEST_F(observer, reports_after_the_timeout_repeats_and_withdraws_for_a_while) {
  silent_ = {2};
  run(750ms);
  EXPECT_TRUE(reports_.empty());
  run(1ms);
  EXPECT_EQ(reports_.size(), 1U);
  run(1s);
  silent_ = {};
  run(10s);
  EXPECT_EQ(reports_, (std::vector<positions>{{2}, {2}, {}, {}, {}, {}, {}}));
}

TEST_F(observer, counts_only_responses_within_the_timeout) {
  delays_ = {{1, 700ms}, {2, 800ms}};
  run(2s);
  EXPECT_EQ(reports_, (std::vector<positions>{{2}, {2}}));
}

TEST_F(observer, reports_nobody_during_or_after_its_own_outage) {
  delays_ = {{2, 50ms}};
  silent_ = {1, 2, 3};
  run(5s);
  silent_ = {};
  run(2s);
  for (auto pause = 100ms; pause < 3s; pause += 70ms) {
    now_ += pause;
    run(2s);
  }
  EXPECT_TRUE(reports_.empty());
}

TEST_F(observer, keeps_a_report_through_a_short_outage_of_its_own) {
  silent_ = {2};
  run(1s);
  silent_ = {1, 2, 3};
  run(2s);
  EXPECT_EQ(reports_, (std::vector<positions>{{2}, {2}, {2}}));
  run(2s);
  EXPECT_EQ(reports_.back(), positions{});
}

TEST_F(observer, does_not_report_a_node_that_it_never_reached) {
  silent_ = {4};
  observe({1, 2, 4});
  run(5s);
  EXPECT_TRUE(reports_.empty());
}

TEST_F(observer, honors_a_planned_stop_until_the_node_is_back) {
  delays_ = {{2, 400ms}};  // this response arrives after the notice
  run(300ms);
  delays_ = {};
  stopping_ = {2};
  run(300ms);
  silent_ = {2};
  run(5s);
  EXPECT_TRUE(reports_.empty());
  silent_ = stopping_ = {};
  run(300ms);
  silent_ = {2};
  run(1100ms);
  EXPECT_EQ(reports_, (std::vector<positions>{{2}}));
}

TEST_F(observer, keeps_reporting_a_failed_node_for_a_while) {
  silent_ = {2};
  run(2s);
  observe({1, 3});
  run(14s);
  observe({1, 3, 4});
  EXPECT_EQ(reports_.back(), positions{2});
  run(2s);
  EXPECT_EQ(reports_.back(), positions{});
}

TEST_F(observer, responds_only_to_requests_for_itself) {
  EXPECT_FALSE(core_.on_probe({kind::request, 7, 5}, now_));
  EXPECT_FALSE(core_.on_probe({kind::response, 0, 5}, now_));
  EXPECT_EQ(core_.on_probe({kind::request, 0, 5}, now_),
            (wire::observer_probe{kind::response, 0, 5}));
  core_.announce_stop();
  EXPECT_EQ(core_.on_probe({kind::request, 0, 5}, now_),
            (wire::observer_probe{kind::opt_out, 0, 5}));
}

TEST(observer_probe, keeps_its_wire_format) {
  const wire::observer_probe probe{kind::response, position_of("abc"), 0x01020304};
  const std::string bytes = "\xc1\xba\x78\x16\xbf\x8f\x01\xcf\xea\x01\x02\x03\x04";
  EXPECT_EQ(wire::encode_observer_probe(probe), bytes);
  EXPECT_EQ(wire::decode_observer_probe(bytes), probe);
  EXPECT_FALSE(wire::decode_observer_probe(bytes.substr(0, 12)));
  EXPECT_FALSE(wire::decode_observer_probe("\x03" + bytes));
}

TEST(observer_ring, gives_the_leader_and_the_observers_the_same_pairs) {
  std::map<ring_position, int> ring;
  for (int size = 1; size <= 12; ++size) {
    ring[position_of(std::to_string(size))] = size;
    std::set<std::pair<ring_position, ring_position>> forward;
    auto backward = forward;
    for (const auto& node : ring) {
      for_each_subject(ring, node.first, [&](const auto& entry) {
        return forward.emplace(node.first, entry.first).second;
      });
      for (const auto each : observers_of(ring, node.first))
        backward.emplace(each, node.first);
    }
    EXPECT_EQ(forward, backward);
    EXPECT_EQ(std::ssize(forward), size * std::min(size - 1, 6));
  }
}

}  // namespace
}  // namespace troupe::actors::gossip::exclusion::observer_cases
