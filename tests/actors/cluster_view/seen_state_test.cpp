#include "actors/cluster_view/seen_state.hpp"

#include <gtest/gtest.h>

#include "messages/cluster/link.pb.h"

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

class seen_state_test : public testing::Test {
 protected:
  seen_state_test() { seen_.reset("dc1", nullptr); }

  state_position hear(const state_position& at, const std::string& datacenter = "dc1") {
    next_.set_cluster_id(at.cluster_id);
    next_.set_generation(at.generation);
    next_.set_policy_index(at.index);
    seen_.note(datacenter, next_, "s1", now_);
    next_.Clear();
    messages::SeenState sent;
    seen_.describe(datacenter, {}, sent);
    return position_of(sent);
  }

  // Only this server responds, for long enough.
  state_position hear_only(const state_position& at) {
    hear(at);
    now_ += 3s;
    hear(at);
    const auto now = seen_.instant_of(now_);
    seen_.with_core("dc1", [&](auto& core) { core.on_survey(now, now); });
    return hear(at);
  }

  seen_state seen_;
  messages::ServerState next_;
  seen_state::clock::time_point now_ = seen_state::clock::now();
};

TEST_F(seen_state_test, goes_back_only_with_a_new_generation) {
  EXPECT_EQ(hear({7, 0, 50}).index, 50U);
  EXPECT_EQ(hear({7, 0, 40}).index, 50U);
  EXPECT_EQ(hear_only({7, 1, 30}).index, 30U);
  EXPECT_EQ(hear({7, 0, 60}).index, 30U);
  EXPECT_EQ(hear({}).index, 30U);  // a server of an earlier release
  EXPECT_EQ(hear({8, 0, 5}, "dc2").index, 5U);
}

TEST_F(seen_state_test, a_new_cluster_is_an_outage_until_it_is_adopted) {
  hear({7, 0, 50});
  now_ += 7s;
  EXPECT_EQ(hear_only({8, 0, 90}).cluster_id, 7U);
  EXPECT_EQ(seen_.age(now_), 10s);
  next_.set_adopted(true);
  EXPECT_EQ(hear({8, 0, 3}), (state_position{8, 0, 3}));
  EXPECT_EQ(seen_.age(now_), 0s);
}

TEST_F(seen_state_test, a_restart_keeps_the_index_and_the_cluster) {
  hear({7, 0, 50});
  const auto stored = seen_.cores().at("dc1").known();
  seen_.reset("dc1", nullptr);
  seen_.restore("dc1", stored);
  EXPECT_EQ(hear_only({8, 0, 3}).cluster_id, 7U);
  EXPECT_EQ(hear({7, 0, 40}).index, 50U);
}

TEST_F(seen_state_test, a_report_stays_current_until_a_second_after_the_next_is_due) {
  hear({7, 0, 1});
  seen_.expect_report("s1", 4s, now_);
  EXPECT_EQ(seen_.age(now_ + 4999ms), 0s);
  EXPECT_EQ(seen_.age(now_ + 5s), 5s);
  seen_.expect_report("s1", 4s, now_ + 4s);  // asking again is no report
  EXPECT_EQ(seen_.age(now_ + 5s), 5s);
}

TEST_F(seen_state_test, a_request_or_a_lost_connection_leaves_only_the_usual_two_seconds) {
  hear({7, 0, 1});
  seen_.expect_report("s1", 4s, now_);
  seen_.expect_report("s2", 0s, now_);
  EXPECT_EQ(seen_.age(now_ + 4s), 0s);
  seen_.expect_report("s1", 0s, now_ + 1s);
  EXPECT_EQ(seen_.age(now_ + 2999ms), 0s);
  EXPECT_EQ(seen_.age(now_ + 3s), 3s);
}

TEST_F(seen_state_test, an_outdated_server_gets_no_time_for_a_pause) {
  hear({7, 0, 1});
  seen_.expect_report("s1", 4s, now_);
  now_ += 3s;
  next_.set_lag_ms(2500);
  hear({7, 0, 1});
  seen_.expect_report("s1", 4s, now_);
  EXPECT_EQ(seen_.age(now_), 2500ms);
}

TEST_F(seen_state_test, the_age_is_that_of_the_most_current_local_server) {
  next_.set_lag_ms(60'000);
  hear({7, 0, 1});
  EXPECT_EQ(seen_.age(now_), 60s);
  hear({8, 0, 1}, "dc2");
  next_.set_incomplete(true);
  hear({7, 0, 1});
  EXPECT_EQ(seen_.age(now_), 60s);
  hear({7, 0, 1});
  next_.set_lag_ms(60'000);
  hear({7, 0, 1});
  EXPECT_EQ(seen_.age(now_ + 1s), 0s);
  EXPECT_EQ(seen_.age(now_ + 5s), 5s);
}

}  // namespace
}  // namespace troupe::actors
