// Every frame repeats its sender's position in the history, which changes little. On the wire these
// fields are the XOR with their last value on that connection, so Protobuf omits unchanged ones.
// Releases before 0.13.0 neither set nor read them. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "messages/cluster/link.pb.h"

namespace troupe::actors::link {

// Of one direction of one connection.
class frame_delta {
 public:
  void encode(messages::LinkFrame& frame) { convert(frame, true); }
  void decode(messages::LinkFrame& frame) { convert(frame, false); }

 private:
  void convert(messages::LinkFrame& frame, bool is_plain) {
    const auto next = [&](std::size_t field, std::uint64_t given) {
      const auto converted = given ^ last_.at(field);
      last_.at(field) = is_plain ? given : converted;
      return converted;
    };
    const auto convert_mark = [&](auto& holder, std::size_t first) {
      holder.set_log_index(next(first, holder.log_index()));
      holder.set_term_start(next(first + 1, holder.term_start()));
      holder.set_term_stamp(next(first + 2, holder.term_stamp()));
    };
    if (frame.has_seen())
      convert_mark(*frame.mutable_seen(), 0);
    if (!frame.has_state())
      return;
    auto& state = *frame.mutable_state();
    convert_mark(state, 3);
    state.set_claim(next(6, state.claim()));
    state.set_shown_index(next(7, state.shown_index()));
  }

  std::array<std::uint64_t, 8> last_{};
};

}  // namespace troupe::actors::link
