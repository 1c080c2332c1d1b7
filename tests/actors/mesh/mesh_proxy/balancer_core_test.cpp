#include "actors/mesh/mesh_proxy/balancer_core.hpp"

#include <set>

#include <gtest/gtest.h>

namespace troupe::actors::mesh_proxy {
namespace {

// Endpoints are known by their ports.
class balancer_test : public testing::Test {
 protected:
  void add_endpoint(const std::string& target, int port, int weight = 1, bool is_healthy = true) {
    auto& added = *(*upstream.mutable_targets())[target].add_endpoints();
    added.set_address("10.0.0.1");
    added.set_port(port);
    added.set_weight(weight);
    added.set_healthy(is_healthy);
    subject.update(upstream);
  }
  void add_split(double weight, const std::vector<std::string>& targets) {
    auto& added = *upstream.add_splits();
    added.set_weight(weight);
    added.mutable_targets()->Add(targets.begin(), targets.end());
    subject.update(upstream);
  }
  std::map<int, int> first_choices(int connections) {
    std::map<int, int> counts;
    for (int at = 0; at < connections; ++at) {
      auto plan = subject.plan();
      const auto choice = subject.next(plan, now);
      ++counts[choice ? choice->address.port : 0];
    }
    return counts;
  }
  std::vector<int> attempts_that_fail() {
    std::vector<int> ports;
    auto plan = subject.plan();
    while (const auto choice = subject.next(plan, now)) {
      ports.push_back(choice->address.port);
      subject.note_failure(*choice, now, false, policy);
    }
    return ports;
  }
  endpoint_choice choose() {
    auto plan = subject.plan();
    return subject.next(plan, now).value();
  }
  void add_primary_and_spare() {
    add_split(100, {"a", "b"});
    add_endpoint("a", 1);
    add_endpoint("b", 2);
  }

  ejection_policy policy;
  messages::ProxyUpstream upstream;
  balancer subject{1};
  balancer::time_point now{};
};
using port_counts = std::map<int, int>;

TEST_F(balancer_test, tries_a_standby_endpoint_before_a_large_zone_uses_up_the_attempts) {
  add_split(100, {"a"});
  add_endpoint("a", 100);
  upstream.mutable_targets()->at("a").mutable_endpoints(0)->set_standby(true);
  for (int port = 1; port < 10; ++port)
    add_endpoint("a", port);
  EXPECT_FALSE(first_choices(30).contains(100));
  EXPECT_EQ(attempts_that_fail().at(3), 100);
}

TEST_F(balancer_test, follows_the_weights_of_healthy_endpoints) {
  add_split(100, {"a"});
  add_endpoint("a", 1, 3);
  add_endpoint("a", 2, 1);
  add_endpoint("a", 3, 9, false);
  EXPECT_EQ(first_choices(40), (port_counts{{1, 30}, {2, 10}}));
}

TEST_F(balancer_test, keeps_its_turn_across_updates) {
  add_split(100, {"a"});
  add_endpoint("a", 1, 2);
  add_endpoint("a", 2, 1);
  int second = 0;
  for (int at = 0; at < 30; ++at) {
    subject.update(upstream);
    second += first_choices(1)[2];
  }
  EXPECT_EQ(second, 10);
}

TEST_F(balancer_test, splits_by_weight) {
  add_split(0, {"c"});
  add_split(80, {"a"});
  add_split(20, {"b"});
  add_endpoint("a", 1);
  add_endpoint("b", 2);
  add_endpoint("c", 3);
  auto counts = first_choices(10'000);
  EXPECT_NEAR(counts[2], 2'000, 200);
  EXPECT_EQ(counts[1] + counts[2], 10'000);
}

TEST_F(balancer_test, has_no_choice_without_a_split_or_an_endpoint) {
  EXPECT_EQ(first_choices(1), (port_counts{{0, 1}}));
  add_split(100, {"missing", "a"});
  add_endpoint("a", 1, 1, false);
  EXPECT_EQ(first_choices(1), (port_counts{{0, 1}}));
}

TEST_F(balancer_test, tries_a_bounded_number_of_endpoints_and_then_fails_over) {
  add_split(100, {"a", "b"});
  for (int port = 1; port <= 20; ++port)
    add_endpoint("a", port);
  add_endpoint("b", 99);
  const auto ports = attempts_that_fail();
  EXPECT_EQ(std::set(ports.begin(), ports.end()).size(), balancer::attempts_per_target + 1);
  EXPECT_EQ(ports.size(), balancer::attempts_per_target + 1);
  EXPECT_EQ(ports.back(), 99);
}

TEST_F(balancer_test, an_ejected_endpoint_is_the_last_resort_for_a_while) {
  add_split(100, {"a", "b"});
  add_endpoint("a", 1);
  EXPECT_EQ(attempts_that_fail(), std::vector{1});
  EXPECT_EQ(first_choices(3), (port_counts{{1, 3}}));
  add_endpoint("b", 2);
  EXPECT_EQ(first_choices(3), (port_counts{{2, 3}}));
  now += policy.base_time;
  EXPECT_EQ(first_choices(3), (port_counts{{1, 3}}));
}

TEST_F(balancer_test, a_success_ends_an_ejection) {
  add_split(100, {"a", "b"});
  add_endpoint("a", 1);
  add_endpoint("b", 2);
  auto plan = subject.plan();
  const auto choice = subject.next(plan, now);
  subject.note_failure(*choice, now, false);
  subject.restore(*choice);
  EXPECT_EQ(first_choices(1), (port_counts{{1, 1}}));
}

TEST_F(balancer_test, each_failed_probe_doubles_the_ejection) {
  add_primary_and_spare();
  for (const auto& together : {choose(), choose(), choose()})
    subject.note_failure(together, now, true);
  for (const int seconds : {5, 10, 20, 40, 80, 80}) {
    now += std::chrono::seconds(seconds - 1);
    EXPECT_EQ(choose().address.port, 2);
    now += std::chrono::seconds(1);
    const auto probe = choose();
    EXPECT_EQ(probe.address.port, 1);
    subject.update(upstream);
    EXPECT_EQ(first_choices(3), (port_counts{{2, 3}}));
    subject.note_failure(probe, now, true);
  }
}

TEST_F(balancer_test, an_endpoint_that_timed_out_is_the_very_last) {
  add_primary_and_spare();
  subject.note_failure(choose(), now, true);
  subject.note_failure(choose(), now, false);
  auto plan = subject.plan();
  EXPECT_TRUE(subject.has_alternative(plan));
  EXPECT_EQ(subject.next(plan, now).value().address.port, 2);
  EXPECT_FALSE(subject.has_alternative(plan));
  EXPECT_EQ(subject.next(plan, now).value().address.port, 1);
}

TEST_F(balancer_test, only_consecutive_failures_count) {
  add_primary_and_spare();
  policy.failures = 2;
  subject.note_failure(choose(), now, false, policy);
  subject.restore(choose());
  for (const int next : {1, 2}) {
    subject.note_failure(choose(), now, false, policy);
    EXPECT_EQ(choose().address.port, next);
  }
}

TEST_F(balancer_test, the_policy_limits_ejections) {
  add_primary_and_spare();
  add_endpoint("a", 3);
  subject.note_failure(choose(), now, false, {.enforced_percent = 0});
  subject.note_failure(choose(), now, false, {.ejected_percent = 0});
  EXPECT_EQ(first_choices(4), (port_counts{{1, 2}, {3, 2}}));
  policy.ejected_percent = 10;
  const auto ports = attempts_that_fail();
  EXPECT_EQ(first_choices(4), (port_counts{{ports.at(1), 4}}));
}

}  // namespace
}  // namespace troupe::actors::mesh_proxy
