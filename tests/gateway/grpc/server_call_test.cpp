#include "gateway/grpc/server_call.hpp"

#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "gateway/grpc/limits.hpp"

namespace troupe::gateway::grpc {
namespace {

class server_call_test : public testing::Test, public call_owner {
 protected:
  struct recorder : call_handler {
    explicit recorder(server_call_test& into) : test(into) {}
    void on_message(std::string_view message) override { test.received_.emplace_back(message); }
    void on_writable() override { ++test.wakeups_; }
    server_call_test& test;
  };

  const std::string& peer_address() const override { return address_; }
  void flush_soon() override {}

  server_call& start() {
    auto& rpc = rpc_.emplace(*this, pending_, time_point());
    rpc.on_header(":method", "POST");
    rpc.on_header(":path", "/a/b");
    rpc.on_header("content-type", "application/grpc");
    rpc.on_headers_end({{"/a/b", [this](call&) { return std::make_unique<recorder>(*this); }}});
    return rpc;
  }

  std::string address_;
  std::size_t pending_ = 0;
  std::vector<std::string> received_;
  int wakeups_ = 0;
  std::optional<server_call> rpc_;
};

TEST_F(server_call_test, splits_messages_wherever_the_frames_end) {
  const auto bytes = message_prefix(3) + "abc" + message_prefix(0) + message_prefix(1) + "d";
  for (std::size_t step = 1; step <= bytes.size(); ++step) {
    received_.clear();
    auto& rpc = start();
    for (std::size_t at = 0; at < bytes.size(); at += step)
      rpc.on_data(std::string_view(bytes).substr(at, step));
    EXPECT_EQ(received_, (std::vector<std::string>{"abc", "", "d"})) << step;
  }
}

TEST_F(server_call_test, wakes_a_blocked_handler_once) {
  auto& rpc = start();
  rpc.send(std::string(100'000, 'a'));
  rpc.notify_handler();
  EXPECT_FALSE(rpc.is_writable());
  EXPECT_EQ(wakeups_, 0);
  std::string sent;
  rpc.take_unsent(rpc.unsent_bytes(), sent);
  rpc.notify_handler();
  rpc.notify_handler();
  EXPECT_EQ(wakeups_, 1);
}

TEST_F(server_call_test, ends_a_call_whose_client_does_not_read_after_a_whole_message) {
  auto& rpc = start();
  std::string sent;
  rpc.send("first");
  rpc.take_unsent(2, sent);
  rpc.send(std::string(limits::grpc_unsent_bytes_max, 'a'));
  EXPECT_FALSE(rpc.outcome());
  rpc.send("more");
  EXPECT_EQ(rpc.outcome().value_or(status()).code, status_code::resource_exhausted);
  rpc.take_unsent(rpc.unsent_bytes(), sent);
  EXPECT_EQ(sent, message_prefix(5) + "first");
}

TEST_F(server_call_test, counts_only_unauthorized_calls_as_pending) {
  start().on_data(message_prefix(9));
  EXPECT_GT(pending_, 0U);
  rpc_->keep_open();
  EXPECT_EQ(pending_, 0U);
  EXPECT_EQ(rpc_->deadline(), time_point::max());

  pending_ = limits::grpc_pending_bytes_max;
  rpc_->on_data("a");
  EXPECT_FALSE(rpc_->outcome());
  EXPECT_EQ(start().outcome().value_or(status()).code, status_code::resource_exhausted);

  pending_ = 0;
  start();
  rpc_.reset();
  EXPECT_EQ(pending_, 0U);
}

}  // namespace
}  // namespace troupe::gateway::grpc
