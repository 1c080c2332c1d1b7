// When the connection to one other node is made, watched and given up. Pure: no socket, no clock;
// its shell (peer_link_actor) feeds what happened and carries out take_output().
//
//   idle --wanted--> dialling --connected--> up --lost--> backing_off --due--> dialling
//                        '------failed--------------------------^
//
// A connection that is up is pinged: soon if a request waits, and otherwise rarely. Once a ping is
// unanswered, more follow quickly, and a response must come before so many are due. A
// connection that nobody used or waited on for a while is hung up. Both the pings and a dial get
// more time on a long path. A dial also gets more after a timeout, but requests do not wait for
// that.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <string_view>

#include "actors/net/round_trip.hpp"
#include "messages/limits.hpp"
#include "messages/limits/rpc.hpp"

namespace troupe::actors::link {

using time_point = std::chrono::steady_clock::time_point;
using std::chrono::nanoseconds;
using prng = std::mt19937_64;

struct link_core_options {
  nanoseconds dial_timeout = messages::limits::link_dial_timeout;
  // Each timeout in a row doubles the next, up to this.
  nanoseconds dial_timeout_max = messages::limits::link_longest_dial;
  nanoseconds ping_interval = messages::limits::link_ping_interval;
  nanoseconds watch_ping_interval = messages::limits::link_watch_ping_interval;
  nanoseconds idle_ping_interval = messages::limits::link_idle_ping_interval;
  int pings_missed_max = messages::limits::link_pings_missed_max;
  nanoseconds backoff_min = messages::limits::link_backoff_min;
  nanoseconds backoff_max = messages::limits::link_backoff_max;
  nanoseconds idle_timeout = messages::limits::link_idle_timeout;
};

// A client agent's timing in a pool of `members`. Its server does the same work for each of them,
// so pings get rarer and timeouts longer as the pool grows. Up to 625 members nothing changes.
link_core_options scaled_for_pool(link_core_options base, std::size_t members);

// Who would suffer if the peer had stopped.
enum class link_use : std::uint8_t {
  none,
  background,  // the agent's own blocking queries
  watch,       // a caller's blocking query, or one-way messages such as Raft's
  request,
};

enum class link_state : std::uint8_t { idle, dialling, up, backing_off };

std::string_view name_of(link_state state);

// What the shell owes the core after an input.
struct link_output {
  bool dial = false;
  bool ping = false;
  bool dial_is_late = false;  // it goes on, but the requests that wait for it should go elsewhere
  enum class reason : std::uint8_t { none, timed_out, missed_pings, unused };
  // Give up the connection, or the attempt at one; the core counts it as gone already.
  reason hang_up = reason::none;
};

class link_core {
 public:
  link_core(link_core_options options, prng& random) : options_(options), random_(&random) {}

  // Deadlines that are already set stay.
  const link_core_options& options() const { return options_; }
  void set_options(const link_core_options& options) { options_ = options; }

  // -- inputs ------------------------------------------------------------------

  // There is something to send. False: there is no connection and none is being made, so that it
  // had better fail at once.
  bool want(time_point now, link_use use);
  // TCP has connected, and the handshake follows.
  void on_connected(nanoseconds tcp_round_trip);
  void on_up(time_point now);
  // Or any other sign of life. `use` is the most urgent of what still awaits a response.
  void on_pong(time_point now, link_use use);
  void on_round_trip(nanoseconds sample) { round_trip_.add(sample); }
  // Connecting failed, or the connection ended.
  void on_lost(time_point now);
  // The peer is known to be back.
  void end_backoff(time_point now);
  void tick(time_point now, link_use use);

  // -- output ------------------------------------------------------------------

  [[nodiscard]] link_output take_output();
  // tick() is due no later than this; max(): never.
  time_point next_deadline() const;

  link_state state() const { return state_; }
  // By when the peer is next asked for its state; min(): it is not connected.
  time_point next_ping() const { return state_ == link_state::up ? ping_due_ : time_point::min(); }
  // Of the dial that is under way.
  nanoseconds dial_timeout() const { return dial_timeout_; }
  // Its part for TCP. That stays short, or the backoff of SYNs would outlast a partition.
  nanoseconds connect_timeout() const { return 2 * usual_dial_time(); }

 private:
  nanoseconds usual_dial_time() const;
  time_point ping_time(time_point heard, link_use use) const;
  std::int64_t pings_allowed(time_point now) const;
  void dial(time_point now);
  void give_up(link_output::reason why, time_point now);
  void back_off(time_point now);

  link_core_options options_;
  prng* random_;

  link_state state_ = link_state::idle;
  bool wanted_again_ = false;  // backing off only: dial when due
  time_point due_{};           // dialling, backing_off
  time_point ping_due_{};      // up
  int pings_unanswered_ = 0;   // up
  nanoseconds dial_timeout_{0};
  bool dial_timed_out_ = false;
  time_point dialed_{};
  bool dial_is_late_ = false;
  nanoseconds tcp_round_trip_{0};  // of the last dial; a stalled server does not lengthen it
  net::round_trip round_trip_;     // of pings, so also through a proxy
  time_point pinged_{};            // up
  time_point slow_until_{};        // more pings may go unanswered
  time_point last_wanted_{};
  int failures_ = 0;  // since a success that lasted
  time_point up_since_{};
  link_output output_;
};

}  // namespace troupe::actors::link
