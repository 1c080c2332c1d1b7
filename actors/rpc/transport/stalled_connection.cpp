#include "actors/rpc/transport/stalled_connection.hpp"

#include <string>
#include <utility>

#include "actors/rpc/transport/failures.hpp"
#include "actors/rpc/transport/link_failure.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors::link {

stalled_connection::stalled_connection(std::unique_ptr<link_channel> channel, pending_writes writes,
                                       std::function<void(const messages::ServerState&)> on_state)
    : channel_(std::move(channel)), writes_(std::move(writes)), on_state_(std::move(on_state)) {
  channel_->set_handlers(
      {.on_frame = [this](const messages::LinkFrame& frame) { on_frame(frame); },
       .on_end = [this](const std::string&) { fail_until(time_point::max(), connection_lost()); }});
}

stalled_connection::~stalled_connection() {
  fail_until(time_point::max(), connection_lost());
}

void stalled_connection::tick(time_point now) {
  if (fail_until(now, no_answer()) > 0)
    messages::limit_reached<"link_request_timeout">();
  messages::LinkFrame frame;
  frame.set_ping(true);
  channel_->send(frame);
}

void stalled_connection::on_frame(const messages::LinkFrame& frame) {
  for (const auto& response : frame.answers()) {
    if (const auto write = writes_.extract(response.ticket())) {
      on_state_(frame.state());
      write.mapped().respond(response);
    }
  }
  if (frame.drained())
    fail_until(time_point::max(), shutting_down());
}

std::size_t stalled_connection::fail_until(time_point deadline, const messages::failure& why) {
  messages::LinkAnswer response;
  encode_failure(why, *response.mutable_failure());
  return std::erase_if(writes_, [&](const auto& write) {
    if (write.second.deadline > deadline)
      return false;
    write.second.respond(response);
    return true;
  });
}

}  // namespace troupe::actors::link
