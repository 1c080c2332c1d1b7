#include "actors/rpc/transport/enrolling.hpp"

#include <deque>
#include <list>
#include <optional>
#include <set>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>

#include "actors/rpc/transport/frame_channel.hpp"
#include "actors/rpc/transport/greeting.hpp"
#include "actors/rpc/transport/link_failure.hpp"
#include "actors/runtime/outside.hpp"

namespace troupe::actors::link {

using messages::Enrolled;
using messages::errc;
using messages::failure;
using messages::result;
using std::chrono::nanoseconds;

namespace {

// How long the next address waits: after a dial, and after a connection was made.
constexpr std::chrono::milliseconds enrollment_dial_stagger{100};
constexpr std::chrono::seconds enrollment_head_start{1};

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

struct enrollment_race::parts {
  using time_point = std::chrono::steady_clock::time_point;

  struct attempt {
    socket_address server;
    nanoseconds round_trip{0};
    time_point deadline = time_point::max();  // of the response; dial() has its own
    std::unique_ptr<frame_channel> channel = nullptr;
    std::optional<result<Enrolled>> response = {};
  };

  void start_next() {
    auto& started = running.emplace_back(attempt{.server = std::move(waiting.front())});
    waiting.pop_front();
    last_progress = steady_now();
    next_dial = last_progress + enrollment_dial_stagger;
    plan.to = started.server;
    plan.on_connected = [this, &started](nanoseconds measured) {
      started.round_trip = measured;
      last_progress = steady_now();
      next_dial = last_progress + enrollment_head_start;
    };
    dial(io, plan, [this, &started](result<connected> made) {
      if (made)
        send_request(started, std::move(made->stream));
      else
        started.response = made.error();
    });
  }

  void send_request(attempt& to, std::unique_ptr<net::byte_stream> stream) {
    const auto on_frame = [&to](const messages::LinkFrame& frame) {
      if (frame.answers_size() > 0 && !to.response)
        to.response = outcome_of(frame.answers(0));
    };
    const auto on_end = [&to](const std::string& why) {
      if (!to.response)
        to.response = failure{errc::io, why};
    };
    to.deadline =
        steady_now() + plan.time + messages::limits::link_dial_round_trips * to.round_trip;
    to.channel = std::make_unique<frame_channel>(io, std::move(stream), frame_limits{},
                                                 frame_channel::needs{on_frame, on_end});
    to.channel->send(frame_of(request));
  }

  boost::asio::io_context io;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{io.get_executor()};
  dial_plan plan;
  messages::EnrollRequest request;
  std::set<std::string> known;
  std::deque<socket_address> waiting;
  std::list<attempt> running;
  time_point next_dial;
  time_point last_progress;
};

enrollment_race::enrollment_race(dial_plan plan, const messages::EnrollRequest& request)
    : parts_(std::make_unique<parts>()) {
  plan.own.set_protocol(link_protocol);
  plan.own.set_oldest_protocol(link_protocol_oldest);
  plan.own.set_process(plan.own.node_id() + "/enrolls");
  plan.own.set_enrolls(true);
  parts_->plan = std::move(plan);
  parts_->request = request;
}

enrollment_race::~enrollment_race() = default;

void enrollment_race::add(const socket_address& server) {
  if (parts_->known.insert(to_text(server)).second)
    parts_->waiting.push_back(server);
}

std::vector<enrollment_race::outcome> enrollment_race::advance(std::chrono::milliseconds wait) {
  auto& own = *parts_;
  if (!own.waiting.empty() && steady_now() >= own.next_dial)
    own.start_next();
  own.io.run_one_for(wait);
  own.io.poll();
  std::vector<outcome> ended;
  own.running.remove_if([&](parts::attempt& each) {
    if (!each.response && steady_now() < each.deadline)
      return false;
    ended.push_back({each.server, each.response.value_or(failure{errc::io, "i/o timeout"})});
    own.next_dial = {};
    return true;
  });
  return ended;
}

bool enrollment_race::is_over() const {
  return parts_->waiting.empty() && parts_->running.empty();
}

bool enrollment_race::is_stalled() const {
  return is_over() ||
         (parts_->waiting.empty() && steady_now() >= parts_->last_progress + enrollment_head_start);
}

}  // namespace troupe::actors::link
