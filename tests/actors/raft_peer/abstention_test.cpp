#include <chrono>

#include <gtest/gtest.h>

#include "actors/raft_peer/raft_core.hpp"
#include "storage/log/memory_raft_log.hpp"

namespace troupe::actors::raft::abstention_cases {
namespace {

using namespace std::chrono_literals;

class abstention_test : public ::testing::Test {
 protected:
  static raft_options three_voters() {
    raft_options options;
    options.self = {"a"};
    for (const auto* id : {"a", "b", "c"})
      options.configuration.add_servers()->set_id(id);
    return options;
  }

  bool campaigns() {
    core_.tick(now_ += 10s);
    return !core_.take_output(now_).messages_now.empty();
  }

  bool grants(bool is_pre_vote, bool by_transfer = false) {
    messages::RaftMessage message;
    message.set_from("b");
    message.set_to("a");
    auto& request = *message.mutable_request_vote();
    request.set_term(core_.status().term.value + 1);
    request.set_pre_vote(is_pre_vote);
    request.set_leadership_transfer(by_transfer);
    core_.receive(message, now_);
    const auto output = core_.take_output(now_);
    const auto& replies =
        output.messages_now.empty() ? output.messages_once_durable : output.messages_now;
    return replies.at(0).vote_reply().granted();
  }

  storage::memory_raft_log disk_;
  prng random_{1};
  time_point now_{50s};
  raft_core core_{three_voters(), {}, disk_, random_, now_};
};

TEST_F(abstention_test, campaigns_only_afterwards) {
  core_.set_abstains(true);
  EXPECT_FALSE(campaigns());
  core_.set_abstains(false);
  EXPECT_TRUE(campaigns());
}

TEST_F(abstention_test, votes_only_afterwards) {
  core_.set_abstains(true);
  EXPECT_FALSE(grants(true));
  EXPECT_FALSE(grants(false));
  core_.set_abstains(false);
  EXPECT_TRUE(grants(false));
}

TEST_F(abstention_test, does_not_hinder_a_leadership_transfer) {
  core_.set_abstains(true);
  EXPECT_TRUE(grants(false, true));
}

}  // namespace
}  // namespace troupe::actors::raft::abstention_cases
