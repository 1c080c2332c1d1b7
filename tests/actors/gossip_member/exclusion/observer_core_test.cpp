#include "actors/gossip_member/exclusion/observer_core.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <gtest/gtest.h>

namespace troupe::actors::gossip::exclusion::observer_cases {
namespace {

using namespace std::chrono_literals;
using kind = wire::observer_probe::kind;
using positions = std::vector<ring_position>;

constexpr ring_position behind = 100;  // the first of this node's own observers

neighbor at(ring_position position, bool knows_alerts) {
  return {position, {.member = {static_cast<std::uint32_t>(position)}}, knows_alerts};
}

// By default among agents of 0.13.0, so that it probes all of its subjects.
class observer : public ::testing::Test {
 protected:
  explicit observer(bool know_alerts = false) : know_alerts_(know_alerts) {
    observe({1, 2, 3});
    run(900ms);
    sent_.clear();
  }

  void observe(const positions& nodes, const std::set<ring_position>& older = {}) {
    neighborhood around;
    for (const auto each : nodes)
      around.subjects.push_back(at(each, know_alerts_ && !older.contains(each)));
    for (auto each = behind; each < behind + observers_per_node; ++each)
      around.observers.push_back(at(each, know_alerts_ && !older.contains(each)));
    core_.set_neighbors(std::move(around), now_);
  }

  std::optional<wire::observer_probe> receive(const wire::observer_probe& probe,
                                              ring_position from = behind) {
    auto response = core_.on_probe(probe, at(from, true).address, now_);
    take_output();
    return response;
  }

  // The recipients since the last call.
  positions take_sent(kind type) { return std::exchange(sent_[type], {}); }

  // The core runs only at its deadlines and when a response arrives.
  void run(std::chrono::milliseconds time) {
    for (const auto end = now_ + time; now_ < end; now_ += 1ms) {
      if (now_ >= core_.next_deadline())
        take_output();
      while (!responses_.empty() && responses_.begin()->first <= now_)
        receive(responses_.extract(responses_.begin()).mapped());
    }
  }

  void take_output() {
    for (auto [to, probe] : core_.take_probes(now_)) {
      sent_[probe.type].push_back(to.member.value);
      if (probe.type != kind::request)
        continue;
      probe.type = stopping_.contains(probe.subject) ? kind::opt_out : kind::response;
      if (!silent_.contains(probe.subject))
        responses_.emplace(now_ + delays_[probe.subject], probe);
    }
    if (const auto report = core_.take_report(now_))
      reports_.push_back(report->unresponsive);
  }

  bool know_alerts_;
  std::map<kind, positions> sent_;
  // The probes' timestamps wrap during each test.
  time_point now_{std::chrono::milliseconds{(std::int64_t{1} << 32) - 1000}};
  observer_core core_{{}, 0, now_};
  std::set<ring_position> silent_;
  std::set<ring_position> stopping_;
  std::map<ring_position, std::chrono::milliseconds> delays_;
  std::multimap<time_point, wire::observer_probe> responses_;
  std::vector<positions> reports_;
};

TEST_F(observer, reports_an_interval_before_the_timeout_repeats_and_withdraws_for_a_while) {
  silent_ = {2};
  run(450ms);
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
  // The leader ignores a report that is withdrawn within an interval.
  EXPECT_EQ(reports_, (std::vector<positions>{{1, 2}, {2}, {2}}));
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
  EXPECT_FALSE(receive({kind::request, 7, 5}));
  EXPECT_FALSE(receive({kind::response, 0, 5}));
  EXPECT_EQ(receive({kind::request, 0, 5}), (wire::observer_probe{kind::response, 0, 5}));
  core_.announce_stop();
  EXPECT_EQ(receive({kind::request, 0, 5}), (wire::observer_probe{kind::opt_out, 0, 5}));
}

class alerting_observer : public observer {
 protected:
  alerting_observer() : observer(true) {}
};

TEST_F(alerting_observer, probes_only_its_nearest_subject_while_that_responds) {
  run(900ms);
  EXPECT_EQ(take_sent(kind::request), (positions{1, 1, 1}));
  EXPECT_EQ(take_sent(kind::alert), positions{});
}

TEST_F(alerting_observer, retries_and_takes_over_before_it_alerts_the_other_observers) {
  silent_ = {1};
  run(100ms);
  EXPECT_EQ(take_sent(kind::request), (positions{1, 1, 2}));
  EXPECT_EQ(take_sent(kind::alert), positions{});
  run(1ms);
  EXPECT_EQ(take_sent(kind::alert), (positions{100, 101, 102, 103, 104}));
  run(350ms);
  EXPECT_EQ(reports_, (std::vector<positions>{{1}}));
}

TEST_F(alerting_observer, sends_no_alert_for_one_lost_probe) {
  silent_ = {1};
  run(1ms);
  silent_ = {};
  run(2s);
  EXPECT_EQ(take_sent(kind::alert), positions{});
  EXPECT_TRUE(reports_.empty());
}

TEST_F(alerting_observer, reports_adjacent_subjects_whose_nearest_observer_has_failed) {
  silent_ = {1, 2};
  run(1s);
  EXPECT_EQ(reports_.back(), (positions{1, 2}));
}

TEST_F(alerting_observer, checks_an_alert_by_probes_of_its_own) {
  receive({kind::alert, 3});
  run(3s);
  EXPECT_EQ(std::ranges::count(take_sent(kind::request), 3U), 3);
  EXPECT_TRUE(reports_.empty());
  silent_ = {3};
  receive({kind::alert, 3});
  run(351ms);
  EXPECT_EQ(reports_, (std::vector<positions>{{3}}));
}

TEST_F(alerting_observer, does_not_rely_on_an_older_agent_or_alert_it) {
  observe({1, 2, 3}, {1, 101});
  silent_ = {2};
  run(1ms);
  EXPECT_EQ(take_sent(kind::request), (positions{1, 2}));
  run(100ms);
  EXPECT_EQ(take_sent(kind::alert), (positions{100, 102, 103}));
}

TEST_F(alerting_observer, passes_on_the_opt_out_of_a_subject_that_sent_no_notice) {
  stopping_ = {1};
  run(1ms);
  EXPECT_EQ(take_sent(kind::alert).size(), observers_per_node - 1);
}

TEST_F(alerting_observer, asks_for_the_opt_out_at_a_stop_notice) {
  stopping_ = {3};
  receive({kind::stop_notice, 3});
  run(1ms);
  silent_ = {3};
  receive({kind::alert, 3});
  run(5s);
  EXPECT_TRUE(reports_.empty());
}

TEST_F(alerting_observer, may_stop_once_each_of_its_observers_has_the_opt_out) {
  observe({1, 2, 3}, {105});
  EXPECT_EQ(core_.announce_stop().size(), observers_per_node - 1);
  for (const ring_position each : {100, 100, 101, 102, 103, 104})
    receive({kind::request, 0}, each);
  EXPECT_FALSE(core_.has_opted_out());
  receive({kind::request, 0}, 105);
  EXPECT_TRUE(core_.has_opted_out());
}

TEST_F(alerting_observer, shares_the_wakeup_of_a_request_late_in_its_round) {
  run(200ms);
  take_sent(kind::request);
  receive({kind::request, 0});
  EXPECT_EQ(take_sent(kind::request), positions{});
  run(50ms);
  receive({kind::request, 0});
  EXPECT_EQ(take_sent(kind::request), positions{1});
  run(300ms);
  EXPECT_EQ(take_sent(kind::request), positions{});
}

TEST_F(alerting_observer, reports_nobody_after_a_stall_at_any_point_of_a_round) {
  delays_ = {{1, 20ms}, {2, 20ms}, {3, 20ms}};
  for (auto pause = 100ms; pause < 3s; pause += 7ms) {
    now_ += pause;
    run(1s + pause % 300ms);
  }
  EXPECT_TRUE(reports_.empty());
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
