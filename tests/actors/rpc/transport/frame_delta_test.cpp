#include "actors/rpc/transport/frame_delta.hpp"

#include <random>

#include <gtest/gtest.h>

namespace troupe::actors::link::frame_delta_cases {
namespace {

TEST(frame_delta, restores_every_frame_and_omits_what_is_unchanged) {
  std::mt19937_64 random(1);
  const auto draw = [&] { return random() % 3 == 0 ? 0 : (random() % 2) << 40U; };
  frame_delta sender;
  frame_delta receiver;
  for (int count = 0; count < 1000; ++count) {
    messages::LinkFrame frame;
    if (random() % 2 == 0)
      frame.mutable_seen()->set_term_stamp(draw());
    if (random() % 2 == 0) {
      frame.mutable_state()->set_term_stamp(draw());
      frame.mutable_state()->set_claim(draw());
    }
    for (const bool is_repeated : {false, true}) {
      auto wire = frame;
      sender.encode(wire);
      ASSERT_TRUE(!is_repeated || wire.seen().ByteSizeLong() + wire.state().ByteSizeLong() == 0);
      receiver.decode(wire);
      ASSERT_EQ(wire.SerializeAsString(), frame.SerializeAsString());
    }
  }
}

}  // namespace
}  // namespace troupe::actors::link::frame_delta_cases
