#include "actors/mesh/topology/traffic_core.hpp"

#include <gtest/gtest.h>

#include "messages/mesh/traffic_limits.hpp"

namespace troupe::actors::topology {
namespace {

using namespace std::chrono_literals;

class traffic_rates : public ::testing::Test {
 protected:
  void report(std::chrono::seconds at, const std::string& service, const std::string& other,
              bool is_inbound = false, unsigned failed = 0) {
    messages::TrafficReport sent;
    sent.set_service(service);
    auto& counts = *sent.add_counts();
    counts.mutable_other()->set_name(other);
    counts.set_inbound(is_inbound);
    counts.set_connections(20 + failed);
    counts.set_failed(failed);
    counts.set_open(3);
    core_.record(sent, at);
  }
  messages::Traffic read(std::chrono::seconds at) const {
    messages::Traffic out;
    core_.read(at, out);
    return out;
  }

  traffic_core core_;
};

TEST_F(traffic_rates, add_up_over_proxies_and_stay_steady) {
  for (auto now = 0s; now < 20min; ++now) {
    if (now % 10s == 3s || now % 10s == 8s)
      report(now, "web", "db");
    if (now < 1min)
      continue;
    const auto edge = read(now).edges(0);
    ASSERT_EQ(edge.history_size(), std::min(now / 1min + 1, traffic_history.count()));
    for (const auto& each : edge.history()) {
      ASSERT_EQ(each.connections(), 4) << now.count() << " s, minute " << each.minutes_ago();
      ASSERT_EQ(each.open(), 6);
    }
  }
}

TEST_F(traffic_rates, count_a_connection_once_and_a_retry_not_as_a_failure) {
  report(0s, "db", "web", true, 10);
  EXPECT_EQ(read(0s).edges(0).history(0).failed(), 1);
  report(1s, "web", "db");
  const auto traffic = read(1s);
  ASSERT_EQ(traffic.edges_size(), 1);
  EXPECT_EQ(traffic.edges(0).history(0).connections(), 2);
  EXPECT_EQ(traffic.edges(0).history(0).failed(), 0);
}

TEST_F(traffic_rates, are_absent_for_minutes_without_reports) {
  report(0s, "web", "db");
  ASSERT_EQ(read(3min).edges(0).history_size(), 1);
  EXPECT_EQ(read(3min).edges(0).history(0).minutes_ago(), 3);
  EXPECT_EQ(read(traffic_history).edges_size(), 0);
}

TEST_F(traffic_rates, are_bounded_until_rows_expire) {
  for (std::size_t i = 0; i <= messages::traffic_service_rows_max; ++i)
    report(0s, "greedy", std::to_string(i));
  EXPECT_EQ(core_.rows(), messages::traffic_service_rows_max);
  EXPECT_TRUE(read(0s).incomplete());
  for (std::size_t i = 0; i < traffic_rows_max; ++i)
    report(0s, std::to_string(i), "db");
  EXPECT_EQ(core_.rows(), traffic_rows_max);
  report(traffic_history, "greedy", "db");
  EXPECT_EQ(core_.rows(), 1U);
  EXPECT_FALSE(read(traffic_history).incomplete());
}

}  // namespace
}  // namespace troupe::actors::topology
