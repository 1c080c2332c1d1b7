#include "actors/rpc/transport/enrolling.hpp"

#include <optional>
#include <utility>

#include <boost/asio/io_context.hpp>

#include "actors/rpc/transport/frame_channel.hpp"
#include "actors/rpc/transport/greeting.hpp"
#include "actors/rpc/transport/link_failure.hpp"

namespace troupe::actors::link {

using messages::Enrolled;
using messages::errc;
using messages::failure;
using messages::result;
using std::chrono::nanoseconds;

namespace {

messages::LinkFrame frame_of(const messages::EnrollRequest& request) {
  messages::LinkFrame frame;
  auto& only = *frame.add_requests();
  only.set_ticket(1);
  only.set_kind(messages::EnrollRequest::descriptor()->name());
  request.SerializeToString(only.mutable_content());
  return frame;
}

result<Enrolled> outcome_of(const messages::LinkAnswer& answer) {
  if (answer.has_failure())
    return decode_failure(answer.failure());
  Enrolled enrolled;
  if (!enrolled.ParseFromString(answer.content()))
    return failure{errc::io, "malformed response"};
  return enrolled;
}

}  // namespace

result<Enrolled> enroll_at(dial_plan plan, const messages::EnrollRequest& request) {
  boost::asio::io_context io;
  std::unique_ptr<frame_channel> channel;
  std::optional<result<Enrolled>> outcome;
  const auto end = [&](result<Enrolled> with) {
    outcome = std::move(with);
    io.stop();
  };
  plan.own.set_protocol(link_protocol);
  plan.own.set_oldest_protocol(link_protocol_oldest);
  plan.own.set_process(plan.own.node_id() + "/enrolls");
  plan.own.set_enrolls(true);
  nanoseconds round_trip{0};
  plan.on_connected = [&](nanoseconds measured) { round_trip = measured; };
  dial(io, plan, [&](result<connected> made) {
    if (!made)
      return end(made.error());
    channel =
        std::make_unique<frame_channel>(io, std::move(made->stream), frame_limits{},
                                        frame_channel::needs{[&](const messages::LinkFrame& frame) {
                                                               if (frame.answers_size() > 0)
                                                                 end(outcome_of(frame.answers(0)));
                                                             },
                                                             [&](const std::string& why) {
                                                               end(failure{errc::io, why});
                                                             }});
    channel->send(frame_of(request));
  });
  io.run_for(2 * plan.time);
  if (!outcome)
    io.run_for(messages::limits::link_dial_round_trips * round_trip);
  channel.reset();
  return outcome ? *std::move(outcome) : failure{errc::io, "i/o timeout"};
}

}  // namespace troupe::actors::link
