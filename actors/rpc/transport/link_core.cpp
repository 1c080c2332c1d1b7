#include "actors/rpc/transport/link_core.hpp"

#include <algorithm>
#include <utility>

#include "actors/runtime/backoff.hpp"
#include "messages/limits/rpc.hpp"

namespace troupe::actors::link {

link_core_options scaled_for_pool(link_core_options base, std::size_t members) {
  // Watching agents send a server 2,500 pings a second at most, until they ping as idle ones do.
  const auto spread = std::min<nanoseconds>(
      std::chrono::microseconds{400} * static_cast<std::int64_t>(members), base.idle_ping_interval);
  if (spread <= base.ping_interval)
    return base;
  base.watch_ping_interval = std::max(base.watch_ping_interval, spread);
  base.ping_interval = std::max(base.ping_interval, spread / 4);
  // When all dial at once, a handshake waits for the others. Giving up only lengthens the queue.
  base.dial_timeout = std::max(base.dial_timeout, spread * 5 / 2);
  base.backoff_min = std::max(base.backoff_min, spread / 4);
  base.backoff_max = std::max(base.backoff_max, spread);
  return base;
}

std::string_view name_of(link_state state) {
  switch (state) {
    case link_state::dialling:
      return "dialling";
    case link_state::up:
      return "up";
    case link_state::backing_off:
      return "backing_off";
    case link_state::idle:
      break;
  }
  return "idle";
}

bool link_core::want(time_point now, link_use use) {
  last_wanted_ = now;
  if (pings_unanswered_ == 0)
    ping_due_ = std::min(ping_due_, ping_time(now, use));
  if (state_ == link_state::idle || (state_ == link_state::backing_off && now >= due_))
    dial(now);
  if (state_ == link_state::backing_off)
    wanted_again_ = true;
  return state_ == link_state::up || (state_ == link_state::dialling && !dial_is_late_);
}

void link_core::on_connected(nanoseconds tcp_round_trip) {
  tcp_round_trip_ = tcp_round_trip;
  dial_timeout_ = std::max(dial_timeout_, usual_dial_time());
  due_ = dialed_ + dial_timeout_;
}

void link_core::on_up(time_point now) {
  // A slow handshake may mean a long path behind a proxy, or only a busy server.
  constexpr nanoseconds guess_max = std::chrono::milliseconds{400};
  round_trip_ =
      net::round_trip(std::max(tcp_round_trip_, std::min((now - dialed_) / 3, guess_max)));
  dial_timed_out_ = false;
  state_ = link_state::up;
  up_since_ = now;
  last_wanted_ = std::max(last_wanted_, now);
  pings_unanswered_ = 0;
  pinged_ = now;
  ping_due_ = now + options_.ping_interval;  // in case no response brings the server's state
  wanted_again_ = false;
}

// A server that has just been slow is probably overloaded, not stopped. Leaving it would resend
// its reads and blocking queries.
void link_core::on_pong(time_point now, link_use use) {
  if (pings_unanswered_ > 1)
    slow_until_ = now + std::chrono::seconds{30};
  pings_unanswered_ = 0;
  ping_due_ = ping_time(now, use);
}

void link_core::on_lost(time_point now) {
  dial_timed_out_ = state_ == link_state::dialling && now >= dialed_ + usual_dial_time();
  if (state_ == link_state::up && now - up_since_ > options_.backoff_max)
    failures_ = 0;  // one that stood is no sign of a node that cannot be reached
  if (state_ != link_state::idle && state_ != link_state::backing_off)
    back_off(now);
}

void link_core::end_backoff(time_point now) {
  if (state_ == link_state::backing_off)
    due_ = std::min(due_, now);
}

void link_core::tick(time_point now, link_use use) {
  if (use != link_use::none)
    last_wanted_ = now;
  switch (state_) {
    case link_state::idle:
      return;
    case link_state::dialling:
      if (now >= due_)
        give_up(link_output::reason::timed_out, now);
      else if (!dial_is_late_ && now >= dialed_ + usual_dial_time())
        output_.dial_is_late = dial_is_late_ = true;
      return;
    case link_state::backing_off:
      if (now < due_)
        return;
      if (std::exchange(wanted_again_, false))
        dial(now);
      else
        state_ = link_state::idle;
      return;
    case link_state::up:
      break;
  }
  if (now < ping_due_)
    return;
  if (now - last_wanted_ >= options_.idle_timeout) {
    state_ = link_state::idle;
    failures_ = 0;
    output_.hang_up = link_output::reason::unused;
    return;
  }
  if (pings_unanswered_ >= pings_allowed(now))
    return give_up(link_output::reason::missed_pings, now);
  ++pings_unanswered_;
  output_.ping = true;
  pinged_ = now;
  // A shell that was late does not catch up: a peer must have its time to answer.
  ping_due_ = now + options_.ping_interval;
}

link_output link_core::take_output() {
  return std::exchange(output_, {});
}

time_point link_core::next_deadline() const {
  switch (state_) {
    case link_state::idle:
      return time_point::max();
    case link_state::up:
      return ping_due_;
    case link_state::dialling:
      return dial_is_late_ ? due_ : std::min(due_, dialed_ + usual_dial_time());
    default:
      return due_;
  }
}

nanoseconds link_core::usual_dial_time() const {
  return std::max(options_.dial_timeout,
                  std::min(messages::limits::link_dial_round_trips * tcp_round_trip_,
                           options_.dial_timeout_max));
}

// Even a busy connection gets the idle pings: they measure the round trip, and the peer closes a
// connection on which it only sends.
time_point link_core::ping_time(time_point heard, link_use use) const {
  auto due = pinged_ + options_.idle_ping_interval;
  if (use == link_use::watch)
    due = std::min(due, heard + options_.watch_ping_interval);
  if (use == link_use::request)  // the mean wait under continuous pings
    due = std::min(due, heard + options_.ping_interval / 2);
  return std::max(due, pinged_ + options_.ping_interval);
}

// TCP needs about six round trips for a segment that is lost twice.
std::int64_t link_core::pings_allowed(time_point now) const {
  const bool is_slow = now < slow_until_;
  const auto silence = std::min<nanoseconds>(round_trip_.estimate() * (is_slow ? 12 : 6),
                                             messages::limits::link_inbound_silence_max);
  const int least = options_.pings_missed_max * (is_slow ? 4 : 1);
  return std::max<std::int64_t>(least, silence / options_.ping_interval);
}

void link_core::dial(time_point now) {
  dialed_ = now;
  dial_is_late_ = false;
  state_ = link_state::dialling;
  wanted_again_ = false;
  const auto doubled = std::min(2 * dial_timeout_, options_.dial_timeout_max);
  dial_timeout_ = std::max(usual_dial_time(), dial_timed_out_ ? doubled : nanoseconds{0});
  due_ = now + dial_timeout_;
  output_.dial = true;
}

void link_core::give_up(link_output::reason why, time_point now) {
  on_lost(now);
  output_.hang_up = why;
}

void link_core::back_off(time_point now) {
  state_ = link_state::backing_off;
  wanted_again_ = false;
  due_ = now + backoff{options_.backoff_min, options_.backoff_max, 50}.unreported_delay(
                   failures_++, (*random_)());
}

}  // namespace troupe::actors::link
