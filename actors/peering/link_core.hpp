// The timing and the state of one established peering at the leader: when to dial which address,
// when to send a heartbeat or give up on a connection, and which state to store. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>

#include "actors/net/round_trip.hpp"
#include "actors/peering/identity.hpp"

namespace troupe::actors::peering {

using link_time = std::chrono::steady_clock::time_point;

// The manual addresses if the token had any, else the peer's own.
const text_list& dial_addresses(const m::Peering& peering);
// The last error of each address, as one line.
std::string dial_errors_text(const std::map<std::string, std::string>& errors);

// Tries the addresses in turn, and backs off after each round.
class dial_schedule {
 public:
  explicit dial_schedule(std::uint64_t seed);

  // Set: dial it now, and report with failed() or ended().
  std::optional<std::string> next(const text_list& addresses, link_time now);
  void failed(link_time now);
  // The dial succeeded, and its connection has ended.
  void ended(link_time now);
  // Forgets the backoff and any dial in progress.
  void reset();

 private:
  void back_off(link_time now);

  std::minstd_rand random_;
  std::size_t turn_;
  std::size_t tried_ = 0;  // in this round
  std::size_t address_count_ = 0;
  int rounds_ = 0;
  link_time due_ = {};  // max(): a dial is in progress, or has succeeded
};

class link_core {
 public:
  // `current_until`: if the peering is ACTIVE, when the previous leader was last heard of.
  link_core(m::Peering stored, link_time now, link_time current_until, std::uint64_t seed);

  const m::Peering& stored() const { return stored_; }
  void update(m::Peering stored);
  // A token was redeemed again, and the connection or dial with the old secret is gone.
  void restart(link_time now);

  std::optional<std::string> next_dial(link_time now);
  void dial_failed(link_time now, const std::string& address, std::string why,
                   bool timed_out = false);
  // For the timeouts of the next dial.
  int dial_timeout_factor() const;
  // A connection from the peer.
  void refused(std::string why) { problem_ = std::move(why); }

  // Also for a connection that replaces another.
  void connected(link_time now);
  void heard(link_time now) { last_heard_ = now; }
  void measured(std::chrono::nanoseconds round_trip) { round_trip_.add(round_trip); }
  void synced() { is_synced_ = connected_at_.has_value(); }
  void disconnected(link_time now, std::string why);

  bool take_heartbeat(link_time now);
  std::chrono::seconds silence_timeout() const;
  bool is_silent(link_time now) const;

  // Set: propose it, and report with written().
  std::optional<m::PeeringWrite> next_write(link_time now, std::int64_t unix_now_ns);
  void written(link_time now, bool succeeded);

 private:
  int path_factor() const;
  bool is_stable(link_time now) const;
  std::optional<m::Peering> wanted_state(link_time now, std::int64_t unix_now_ns) const;

  m::Peering stored_;
  dial_schedule dials_;
  std::map<std::string, std::string> dial_errors_;
  int dial_timeouts_ = 0;  // since the last connection
  net::round_trip round_trip_;
  std::optional<link_time> connected_at_;
  bool is_synced_ = false;
  link_time last_heard_ = {};
  link_time heartbeat_at_ = {};
  std::optional<link_time> current_until_;  // of the imports, unless they are current now
  link_time failing_at_;
  std::string problem_;
  link_time write_at_ = {};  // max(): one is in flight
  link_time rewrite_at_ = {};
};

}  // namespace troupe::actors::peering
