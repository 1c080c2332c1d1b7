// The metrics' intervals, in virtual time.
#include <memory>
#include <vector>

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "actors/agent/self/agent_self_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

class agent_metrics_test : public testing::Test {
 protected:
  void start(bool prometheus) {
    node_context node{&world_.system};
    agent_self_settings settings;
    node.metrics = &registry_;
    settings.naming = naming_;
    settings.prometheus = prometheus;
    settings.sinks.emplace_back(
        [this](const metrics_reading& ended) { handed_on_.push_back(ended); });
    node.unix_now_ns = [this] { return unix_now_ns_; };
    self_ = start_agent_self(node, std::move(settings));
    world_.run();
  }
  ~agent_metrics_test() override {
    caf::anon_send_exit(self_, caf::exit_reason::user_shutdown);
    world_.run();
  }

  // The wall clock goes along.
  void pass(std::chrono::nanoseconds time) {
    unix_now_ns_ += time.count();
    world_.advance(time);
  }

  m::AgentMetrics ask(bool prometheus = false) {
    m::AgentMetrics answer;
    m::AgentMetricsQuery query;
    query.set_prometheus(prometheus);
    world_.system.spawn([&](caf::event_based_actor* asking) {
      asking->request(self_, caf::infinite, query)
          .then([&](const m::AgentMetrics& metrics) { answer = metrics; },
                [](const caf::error& why) { ADD_FAILURE() << from_caf(why).detail; });
    });
    world_.run();
    return answer;
  }

  tests::virtual_system world_;
  metrics_registry registry_;
  std::shared_ptr<latest<metrics_naming>> naming_ = std::make_shared<latest<metrics_naming>>(
      std::make_shared<metrics_naming>(metrics_naming{.prefix = "consul", .host = "vm"}));
  std::vector<metrics_reading> handed_on_;
  std::int64_t unix_now_ns_ = 1'795'360'563'000'000'000;  // 3 s into an interval
  agent_self_actor self_;
};

TEST_F(agent_metrics_test, the_first_interval_is_shown_while_it_lasts) {
  start(false);
  registry_.counter({"c"}, "").add();
  EXPECT_EQ(ask().timestamp(), "2026-11-22 15:16:00 +0000 UTC");
  EXPECT_EQ(ask().counters_size(), 1);
}

TEST_F(agent_metrics_test, an_interval_ends_at_a_whole_multiple_of_ten_seconds) {
  start(false);
  auto& counter = registry_.counter({"c"}, "");
  counter.add(5);
  pass(7s);
  counter.add(1);
  EXPECT_EQ(ask().timestamp(), "2026-11-22 15:16:00 +0000 UTC");
  EXPECT_EQ(ask().counters(0).sum(), 5);
  pass(10s);
  EXPECT_EQ(ask().timestamp(), "2026-11-22 15:16:10 +0000 UTC");
  EXPECT_EQ(ask().counters(0).sum(), 1);
  pass(10s);
  EXPECT_EQ(ask().counters_size(), 0);
}

TEST_F(agent_metrics_test, a_timer_that_rings_too_early_ends_no_interval) {
  start(false);
  auto& counter = registry_.counter({"c"}, "");
  counter.add(5);
  unix_now_ns_ -= std::chrono::nanoseconds(1ms).count();
  pass(7s);
  EXPECT_EQ(ask().counters(0).sum(), 5);
  counter.add(2);
  pass(1ms);
  EXPECT_EQ(ask().counters(0).sum(), 7);
}

TEST_F(agent_metrics_test, gauges_of_the_process_are_there_from_the_start) {
  start(false);
  bool found = false;
  const auto metrics = ask();
  for (const auto& gauge : metrics.gauges())
    found = found || (gauge.name() == "consul.vm.runtime.alloc_bytes" && gauge.value() > 0);
  EXPECT_TRUE(found);
}

TEST_F(agent_metrics_test, prometheus_is_answered_only_where_it_is_on) {
  start(false);
  EXPECT_TRUE(ask(true).prometheus_is_off());
  EXPECT_EQ(ask(true).prometheus(), "");
}

TEST_F(agent_metrics_test, prometheus_gets_the_present_values) {
  start(true);
  registry_.counter({"c"}, "Some.").add(4);
  EXPECT_FALSE(ask(true).prometheus_is_off());
  EXPECT_NE(ask(true).prometheus().find("\nconsul_c 4\n"), std::string::npos);
  EXPECT_NE(ask(true).prometheus().find("\nprocess_open_fds "), std::string::npos);
}

TEST_F(agent_metrics_test, an_interval_that_ends_is_handed_on) {
  start(false);
  registry_.counter({"c"}, "").add(5);
  EXPECT_TRUE(handed_on_.empty());
  pass(7s);
  pass(10s);
  ASSERT_EQ(handed_on_.size(), 2U);
  EXPECT_EQ(handed_on_[0].counters.at(0).sums.sum, 5);
  EXPECT_TRUE(handed_on_[1].counters.empty());
}

TEST_F(agent_metrics_test, the_filter_may_change) {
  start(true);
  registry_.counter({"c"}, "").add();
  naming_->store(
      std::make_shared<metrics_naming>(metrics_naming{.prefix = "consul", .hidden = {"consul.c"}}));
  EXPECT_EQ(ask().counters_size(), 0);
  EXPECT_EQ(ask(true).prometheus().find("consul_c"), std::string::npos);
}

}  // namespace
}  // namespace troupe::actors
