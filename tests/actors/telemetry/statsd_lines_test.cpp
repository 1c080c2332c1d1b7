#include "actors/telemetry/statsd_lines.hpp"

#include <algorithm>
#include <cmath>
#include <string>

#include <gtest/gtest.h>

namespace troupe::actors {
namespace {

using lines = std::vector<std::string>;

class statsd_lines_test : public testing::Test {
 protected:
  metrics_reading ended() {
    registry.end_interval(10);
    return registry.last_interval();
  }

  metrics_registry registry;
  const metrics_naming naming{.prefix = "consul", .host = "vm"};
};

TEST_F(statsd_lines_test, each_kind_has_its_letters) {
  registry.gauge({"server.isLeader"}, "").set(1);
  registry.gauge({"autopilot.healthy"}, "").set_unknown();
  registry.counter({"raft.apply"}, "").add(3);
  registry.counter({"never.used"}, "");
  registry.sample({"kvs.apply"}, "").add(1.0);
  EXPECT_EQ(to_statsd(ended(), naming),
            (lines{"consul.vm.server.isLeader:1.000000|g", "consul.raft.apply:3.000000|c",
                   "consul.kvs.apply:1.062500|ms"}));
}

TEST_F(statsd_lines_test, labels_end_the_name_and_cannot_end_the_line) {
  registry.counter({"dns.stale_queries", {{"node", "a:b|c\n#d e@f"}}}, "").add();
  EXPECT_EQ(to_statsd(ended(), naming), lines{"consul.dns.stale_queries.a_b_c__d_e_f:1.000000|c"});
}

TEST_F(statsd_lines_test, datadogs_server_gets_tags_and_no_host) {
  registry.gauge({"members.servers", {{"datacenter", "dc1"}}}, "").set(3);
  registry.counter({"raft.apply"}, "").add();
  EXPECT_EQ(to_dogstatsd(ended(), naming, {"env:test", "a,b|c"}),
            (lines{"consul.members.servers:3.000000|g|#env:test,a_b_c,datacenter:dc1",
                   "consul.raft.apply:1.000000|c|#env:test,a_b_c"}));
  EXPECT_EQ(to_dogstatsd(registry.last_interval(), naming, {}).back(),
            "consul.raft.apply:1.000000|c");
}

TEST_F(statsd_lines_test, the_filter_is_about_whole_names) {
  registry.gauge({"server.isLeader"}, "").set(1);
  registry.counter({"raft.apply"}, "").add();
  metrics_naming chosen = naming;
  chosen.hidden = {"consul.vm."};
  EXPECT_EQ(to_statsd(ended(), chosen), lines{"consul.raft.apply:1.000000|c"});
  EXPECT_EQ(to_dogstatsd(registry.last_interval(), chosen, {}),
            lines{"consul.raft.apply:1.000000|c"});
}

TEST_F(statsd_lines_test, many_values_are_told_by_some_that_stand_for_them) {
  auto& sample = registry.sample({"api.http", {{"method", "GET"}}}, "");
  for (int i = 0; i < 990; ++i)
    sample.add(1.0);
  for (int i = 0; i < 10; ++i)
    sample.add(64.0);
  const auto told = to_dogstatsd(ended(), naming, {});
  ASSERT_EQ(told.size(), 100U);
  EXPECT_EQ(told.front(), "consul.api.http:1.062500|ms|@0.100000000|#method:GET");
  EXPECT_EQ(told.back(), "consul.api.http:68.000000|ms|@0.100000000|#method:GET");
  EXPECT_EQ(std::count(told.begin(), told.end(), told.front()), 99);
}

TEST_F(statsd_lines_test, packets_hold_whole_lines) {
  EXPECT_EQ(to_packets({"aaa", "bb", "c"}, 7), (lines{"aaa\nbb\n", "c\n"}));
  EXPECT_EQ(to_packets({"a", "longer than that", "b"}, 7),
            (lines{"a\n", "longer than that\n", "b\n"}));
  EXPECT_TRUE(to_packets({}, 7).empty());
}

}  // namespace
}  // namespace troupe::actors
