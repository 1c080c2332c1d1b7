#include "gateway/xds/ads/catalog_records.hpp"

#include <vector>

#include <gtest/gtest.h>

namespace troupe::gateway::xds {
namespace {

messages::NodeServices proxies_at(std::uint64_t index, const std::vector<int>& ports) {
  messages::NodeServices response;
  response.mutable_meta()->set_index(index);
  for (const int port : ports) {
    auto& service = *response.add_services();
    service.set_kind("connect-proxy");
    service.set_id(std::to_string(response.services_size()));
    service.set_port(port);
    service.set_modify_index(index);
  }
  return response;
}

TEST(catalog_records, one_query_serves_a_node_and_wakes_only_the_affected_streams) {
  using streams = std::vector<stream_id>;
  catalog_records records;
  catalog_records::time_point now;
  std::uint64_t ticket = 0;
  const auto next_index = [&] {
    const auto queries = records.take_queries(now);
    EXPECT_EQ(queries.size(), 1);
    ticket = queries.at(0).context().ticket();
    return queries.at(0).options().min_index();
  };
  records.subscribe("n", "1", 1);
  records.subscribe("n", "2", 2);
  EXPECT_EQ(next_index(), 0);
  EXPECT_EQ(records.on_response("n", ticket, proxies_at(9, {10, 20})), (streams{1, 2}));
  const auto earlier = ticket;
  EXPECT_EQ(next_index(), 9);
  EXPECT_EQ(records.on_response("n", earlier, proxies_at(10, {})), streams{});
  EXPECT_EQ(records.on_response("n", ticket, proxies_at(4, {10, 21})), streams{2});
  EXPECT_EQ(next_index(), 4);

  records.on_failure("n", ticket, {messages::errc::no_leader, ""}, now);
  EXPECT_EQ(records.find("n", "2")->port(), 21);
  EXPECT_TRUE(records.take_queries(now).empty());
  now += std::chrono::seconds{1};
  EXPECT_EQ(next_index(), 0);
  EXPECT_EQ(records.on_response("n", ticket, proxies_at(5, {10})), streams{2});
  EXPECT_EQ(records.find("n", "2"), nullptr);
  EXPECT_EQ(next_index(), 5);

  records.unsubscribe("n", 1);
  EXPECT_TRUE(records.take_cancelled().empty());
  records.unsubscribe("n", 2);
  EXPECT_EQ(records.take_cancelled(), std::vector<std::uint64_t>{ticket});
}

}  // namespace
}  // namespace troupe::gateway::xds
