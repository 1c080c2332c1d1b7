#include "actors/agent/registry/sync_rounds.hpp"

#include <gtest/gtest.h>

#include "tests/actors/agent/registry/state_fixture.hpp"

namespace troupe::actors::sync_rounds_cases {
namespace {

using sync_rounds_test = tests::local_state_fixture;

TEST_F(sync_rounds_test, a_round_ends_with_its_last_request_and_has_the_worst_outcome) {
  register_service(R"({"Name": "web"})");
  sync_rounds rounds;
  rounds.begin(state, {}, 0);
  int in_flight = 0;
  while (rounds.take_next())
    ++in_flight;
  EXPECT_FALSE(rounds.try_end());
  EXPECT_EQ(rounds.last_ended(), 0U);
  rounds.note_failure({messages::errc::no_leader, "no leader"});
  rounds.note_refusal();
  for (; in_flight > 0; --in_flight)
    rounds.end_request();
  EXPECT_TRUE(rounds.try_end());
  EXPECT_EQ(rounds.last_ended(), 1U);
  EXPECT_EQ(rounds.outcome(), send_outcome::failed);
}

}  // namespace
}  // namespace troupe::actors::sync_rounds_cases
