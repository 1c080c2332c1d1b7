#include "gateway/xds/ads/rejection_reports.hpp"

#include <initializer_list>

#include <gtest/gtest.h>

#include "messages/command.pb.h"

namespace troupe::gateway::xds {
namespace {

class reported_rejections : public testing::Test {
 protected:
  // A stream is "new", "synced", or has rejected a route with this message.
  std::string tick(std::initializer_list<std::string> streams, std::chrono::seconds later = {}) {
    for (const auto& state : streams) {
      messages::XdsStreamStatus stream;
      stream.set_in_sync(state == "synced");
      if (state != "synced" && state != "new") {
        stream.add_rejections()->set_type("route");
        stream.mutable_rejections(0)->set_message(state);
      }
      reports.observe(stream, "token");
    }
    const auto writes = reports.take_writes(now += later);
    if (writes.empty())
      return {};
    const auto& write = writes.front().second;
    if (write.command().has_deregister())
      return write.context().token_only() ? "remove" : "remove as the agent";
    return write.command().register_().checks(0).output();
  }
  void succeed() { reports.on_written({}, {}, now); }
  void fail(messages::errc code) { reports.on_written({}, messages::failure{code, "no"}, now); }

  rejection_reports reports;
  rejection_reports::time_point now;
};

TEST_F(reported_rejections, of_an_earlier_run_are_removed_once_the_stream_is_in_sync) {
  EXPECT_EQ(tick({"new"}), "");
  EXPECT_EQ(tick({"synced"}), "remove");
  succeed();
  EXPECT_EQ(tick({"synced"}, rejection_reports::repeat_delay), "");
  EXPECT_EQ(tick({}), "");
  EXPECT_TRUE(reports.is_empty());
}

TEST_F(reported_rejections, are_written_in_order_retried_and_repeated) {
  EXPECT_EQ(tick({"a", "synced"}), "route: a\n");
  EXPECT_EQ(tick({"b\nc"}), "");
  succeed();
  EXPECT_EQ(tick({"b\nc"}), "route: b c\n");
  fail(messages::errc::no_leader);
  EXPECT_EQ(tick({"b\nc"}), "");
  EXPECT_NE(tick({"b\nc"}, rejection_reports::retry_delay), "");
  succeed();
  EXPECT_EQ(tick({"b\nc"}, rejection_reports::retry_delay), "");
  EXPECT_NE(tick({"b\nc"}, rejection_reports::repeat_delay), "");
}

TEST_F(reported_rejections, end_with_their_stream_unless_nobody_may_remove_them) {
  tick({"a"});
  succeed();
  EXPECT_EQ(tick({}), "remove");
  fail(messages::errc::no_leader);
  EXPECT_EQ(tick({}, rejection_reports::retry_delay), "remove");
  fail(messages::errc::forbidden);
  EXPECT_EQ(tick({}, rejection_reports::retry_delay), "remove as the agent");
  fail(messages::errc::forbidden);
  EXPECT_EQ(tick({}, rejection_reports::retry_delay), "");
  EXPECT_TRUE(reports.is_empty());
}

}  // namespace
}  // namespace troupe::gateway::xds
