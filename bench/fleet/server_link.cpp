#include "bench/fleet/server_link.hpp"

#include <deque>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <sys/resource.h>

#include "actors/rpc/transport/link_failure.hpp"

namespace troupe::bench {

namespace link = actors::link;
using messages::errc;
using messages::failure;
using std::chrono::steady_clock;

namespace {

// Real agents have their own CPUs. Here, thousands of TLS hellos at once would delay every other
// socket by seconds, so only a few connections at a time are between connect() and their hello.
struct dial_gate {
  std::deque<std::function<bool()>> waiting;  // each returns whether it dialled
  int free = 16;

  void admit() {
    for (; free > 0 && !waiting.empty(); waiting.pop_front())
      free -= waiting.front()() ? 1 : 0;
  }
  void leave(bool& is_inside) {
    free += std::exchange(is_inside, false) ? 1 : 0;
    admit();
  }
};
dial_gate gate;

// After an outage every agent connects to all servers, which can exceed this process's limit.
int sockets_in_use = 0;

bool sockets_exceed(double share_of_limit) {
  static const double limit = [] {
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    return static_cast<double>(files.rlim_cur);
  }();
  return sockets_in_use > share_of_limit * limit;
}

link::link_use use_of(std::size_t open_requests) {
  return open_requests > 0 ? link::link_use::watch : link::link_use::none;
}

}  // namespace

server_link::server_link(boost::asio::io_context& io, link::dial_plan plan, link::link_core core,
                         link_counts& counts)
    : io_(io), plan_(std::move(plan)), core_(core), new_core_(core), counts_(counts), timer_(io) {}

void server_link::request(const google::protobuf::Message& content, response_handler done) {
  if (!core_.want(now(),
                  link::link_use::watch))  // no server hangs, so no request needs quick pings
    return boost::asio::post(io_, [done = std::move(done)] { done(failure{errc::not_sent, {}}); });
  auto& request = *unsent_.add_requests();
  request.set_ticket(++last_ticket_);
  request.set_kind(content.GetDescriptor()->name());
  request.set_content(content.SerializeAsString());
  open_.emplace(last_ticket_, std::move(done));
  flush_soon();
  carry_out();
}

void server_link::drop() {
  core_.on_lost(now());
  fail_requests();
  carry_out();
}

void server_link::close() {
  is_closed_ = true;
  open_.clear();
  fail_requests();
  timer_.cancel();
}

// The wait at the gate is the simulator's, so it must not count against the dial's timeout.
link::time_point server_link::now() const {
  return gated_since_.value_or(steady_clock::now()) - gated_for_;
}

void server_link::resume_clock() {
  if (const auto since = std::exchange(gated_since_, std::nullopt))
    gated_for_ += steady_clock::now() - *since;
}

void server_link::dial() {
  gated_since_ = steady_clock::now();
  gate.waiting.emplace_back([this, attempt = ++attempt_] {
    if (attempt == attempt_)
      connect();
    return attempt == attempt_;
  });
  gate.admit();
}

void server_link::connect() {
  resume_clock();
  arm_timer();
  if (sockets_exceed(0.97)) {
    ++counts_.cut_short;
    return boost::asio::post(io_, [this, attempt = attempt_] {
      bool is_inside = true;
      gate.leave(is_inside);
      if (attempt == attempt_)
        drop();
    });
  }
  ++counts_.dials;
  sockets_in_use += std::exchange(has_socket_, true) ? 0 : 1;
  const auto is_inside = std::make_shared<bool>(true);
  auto plan = plan_;
  plan.time = core_.dial_timeout();
  plan.make_stream = [this, is_inside](actors::net::connected_socket socket) {
    gate.leave(*is_inside);
    return plan_.make_stream(std::move(socket));
  };
  link::dial(io_, plan,
             [this, is_inside, attempt = attempt_](messages::result<link::connected> made) {
               gate.leave(*is_inside);
               if (attempt != attempt_)
                 return;
               if (made)
                 return on_connected(*std::move(made));
               ++counts_.failed_dials;
               drop();
             });
}

void server_link::on_connected(link::connected made) {
  channel_ = std::make_unique<link::frame_channel>(
      io_, std::move(made.stream), link::frame_limits{},
      link::frame_channel::needs{[this](const messages::LinkFrame& frame) { on_frame(frame); },
                                 [this](const std::string&) { drop(); }});
  ++counts_.connections;
  core_.on_up(now());
  flush_soon();
  carry_out();
}

void server_link::on_frame(const messages::LinkFrame& frame) {
  counts_.bytes += link::frame_header_bytes + frame.ByteSizeLong();
  for (const auto& answer : frame.answers()) {
    const auto asked = open_.extract(answer.ticket());
    if (asked && answer.has_failure())
      asked.mapped()(actors::link::decode_failure(answer.failure()));
    else if (asked)
      asked.mapped()(answer.content());
  }
  if (frame.pong() || frame.answers_size() > 0)
    core_.on_pong(now(), use_of(open_.size()));
  carry_out();
}

void server_link::fail_requests() {
  const auto why = channel_ ? errc::maybe_done : errc::not_sent;
  counts_.connections -= channel_ ? 1 : 0;
  sockets_in_use -= std::exchange(has_socket_, false) ? 1 : 0;
  ++attempt_;
  resume_clock();
  channel_.reset();
  unsent_.Clear();
  for (const auto& [ticket, done] : std::exchange(open_, {}))
    done(failure{why, {}});
}

void server_link::flush_soon() {
  if (std::exchange(is_flush_due_, true))
    return;
  boost::asio::post(io_, [this] {
    is_flush_due_ = false;
    if (!channel_ || (unsent_.requests().empty() && !unsent_.ping()))
      return;
    counts_.bytes += link::frame_header_bytes + unsent_.ByteSizeLong();
    channel_->send(unsent_);
    messages::LinkFrame().Swap(&unsent_);
  });
}

void server_link::carry_out() {
  using reason = link::link_output::reason;
  if (channel_ && open_.empty() && sockets_exceed(0.87)) {
    ++counts_.cut_short;
    fail_requests();
    core_ = new_core_;
  }
  const auto output = core_.take_output();
  counts_.failed_dials += output.hang_up == reason::timed_out ? 1 : 0;
  counts_.ping_timeouts += output.hang_up == reason::missed_pings ? 1 : 0;
  if (output.hang_up != reason::none)
    fail_requests();
  if (output.ping) {
    unsent_.set_ping(true);
    flush_soon();
  }
  if (output.dial)
    dial();
  arm_timer();
}

void server_link::arm_timer() {
  auto due = gated_since_ ? link::time_point::max() : core_.next_deadline();
  if (due != link::time_point::max())
    due += gated_for_;
  if (std::exchange(timer_due_, due) == due)
    return;
  timer_.expires_at(timer_due_);
  timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (cancelled || is_closed_)
      return;
    core_.tick(now(), use_of(open_.size()));
    carry_out();
  });
}

}  // namespace troupe::bench
