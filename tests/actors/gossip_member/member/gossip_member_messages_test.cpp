#include "actors/gossip_member/gossip_member_messages.hpp"

#include <gtest/gtest.h>

namespace troupe::tests {

using actors::gossip::serf::member;
using actors::gossip::serf::member_status;

TEST(gossip_member_messages, a_new_subscriber_is_told_of_those_who_are_there) {
  std::vector<member> members(4);
  members[0].name = "alive";
  members[0].status = member_status::alive;
  members[1].name = "failed";
  members[1].status = member_status::failed;
  members[2].name = "leaving";
  members[2].status = member_status::leaving;
  members[3].name = "left";
  members[3].status = member_status::left;
  const auto event = actors::gossip::joined_event(members);
  EXPECT_EQ(event.kind(), messages::MemberEvent::JOINED);
  ASSERT_EQ(event.members_size(), 2);
  EXPECT_EQ(event.members(0).name(), "alive");
  EXPECT_EQ(event.members(1).name(), "leaving");
}

}  // namespace troupe::tests
