#include "actors/peering/link_core.hpp"

#include <algorithm>
#include <utility>

#include "actors/peering/link_limits.hpp"
#include "actors/runtime/backoff.hpp"
#include "messages/peering/limits.hpp"
#include "messages/peering/mesh_trust.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::actors::peering {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr milliseconds backoff_min{200};
constexpr milliseconds backoff_max{8'000};
// A connection that breaks sooner never makes the peering ACTIVE, which damps flapping.
constexpr seconds stable_after{1};
constexpr seconds reconnect_grace{3};
// Long enough for the dialer's backoff.
constexpr seconds new_leader_grace{10};
constexpr seconds write_retry_pause{1};
constexpr seconds problem_rewrite_pause{5};

}  // namespace

const text_list& dial_addresses(const m::Peering& peering) {
  return peering.manual_server_addresses().empty() ? peering.peer().server_addresses()
                                                   : peering.manual_server_addresses();
}

std::string dial_errors_text(const std::map<std::string, std::string>& errors) {
  constexpr int listed_max = 5;
  std::string text;
  int listed = 0;
  for (const auto& [address, why] : errors) {
    if (++listed > listed_max)
      return text + "; and others";
    text.append(text.empty() ? "" : "; ").append(address).append(": ").append(why);
  }
  return text;
}

dial_schedule::dial_schedule(std::uint64_t seed)
    : random_(static_cast<std::uint32_t>(seed)), turn_(random_()) {}

std::optional<std::string> dial_schedule::next(const text_list& addresses, link_time now) {
  if (now < due_ || addresses.empty())
    return std::nullopt;
  due_ = link_time::max();
  address_count_ = static_cast<std::size_t>(addresses.size());
  return addresses[static_cast<int>(turn_++ % address_count_)];
}

void dial_schedule::failed(link_time now) {
  due_ = now;
  if (++tried_ >= address_count_)
    back_off(now);
}

void dial_schedule::ended(link_time now) {
  back_off(now);
}

void dial_schedule::reset() {
  tried_ = 0;
  rounds_ = 0;
  due_ = {};
}

void dial_schedule::back_off(link_time now) {
  constexpr int doublings_max = 8;
  const auto most = std::chrono::floor<milliseconds>(
      backoff{backoff_min, backoff_max, 0}.unreported_delay(rounds_, 0));
  rounds_ = std::min(rounds_ + 1, doublings_max);
  tried_ = 0;
  due_ = now + most / 2 + milliseconds(random_()) % (most / 2);
}

link_core::link_core(m::Peering stored, link_time now, link_time current_until, std::uint64_t seed)
    : stored_(std::move(stored)), dials_(seed), failing_at_(now + new_leader_grace) {
  if (stored_.state() == m::Peering::ACTIVE)
    current_until_ = current_until;
}

void link_core::update(m::Peering stored) {
  stored_ = std::move(stored);
  const auto& addresses = dial_addresses(stored_);
  std::erase_if(dial_errors_, [&](const auto& error) {
    return std::ranges::find(addresses, error.first) == addresses.end();
  });
}

void link_core::restart(link_time now) {
  disconnected(now, {});
  dials_.reset();
  dial_errors_.clear();
  problem_.clear();
  failing_at_ = now + new_leader_grace;
}

std::optional<std::string> link_core::next_dial(link_time now) {
  if (!stored_.dials() || connected_at_)
    return std::nullopt;
  return dials_.next(dial_addresses(stored_), now);
}

void link_core::dial_failed(link_time now, const std::string& address, std::string why,
                            bool timed_out) {
  dial_timeouts_ += timed_out ? 1 : 0;
  dials_.failed(now);
  dial_errors_[address] = std::move(why);
  problem_ = "cannot connect to the peer: " + dial_errors_text(dial_errors_);
}

// The plain timeouts suit round trips of up to a second.
int link_core::path_factor() const {
  return static_cast<int>(std::min<std::int64_t>(1 + round_trip_.estimate() / seconds{1},
                                                 limits::peering_timeout_factor));
}

// It grows by rounds, so that dead addresses do not delay the first try of a live one.
int link_core::dial_timeout_factor() const {
  const int rounds = dial_timeouts_ / std::max(dial_addresses(stored_).size(), 1);
  return std::min(path_factor() + rounds, limits::peering_timeout_factor);
}

seconds link_core::silence_timeout() const {
  return path_factor() * limits::peering_silence_timeout;
}

void link_core::connected(link_time now) {
  dial_timeouts_ = 0;
  disconnected(now, {});
  dial_errors_.clear();
  connected_at_ = last_heard_ = heartbeat_at_ = now;
}

void link_core::disconnected(link_time now, std::string why) {
  if (!connected_at_)
    return;
  if (is_stable(now)) {
    dials_.reset();
    failing_at_ = is_silent(now) ? now : now + reconnect_grace;
  }
  if (is_synced_)
    current_until_ = last_heard_;
  dials_.ended(now);
  problem_ = std::move(why);
  connected_at_.reset();
  is_synced_ = false;
}

bool link_core::take_heartbeat(link_time now) {
  if (!connected_at_ || now < heartbeat_at_)
    return false;
  heartbeat_at_ = now + limits::peering_heartbeat_interval;
  return true;
}

bool link_core::is_silent(link_time now) const {
  return connected_at_ && now - last_heard_ >= silence_timeout();
}

bool link_core::is_stable(link_time now) const {
  return is_synced_ && connected_at_ && now - *connected_at_ >= stable_after;
}

std::optional<m::Peering> link_core::wanted_state(link_time now, std::int64_t unix_now_ns) const {
  m::Peering wanted;
  if (is_stable(now)) {
    wanted.set_state(m::Peering::ACTIVE);
    return stored_.state() == m::Peering::ACTIVE ? std::nullopt : std::optional(wanted);
  }
  // A long first synchronization is no failure.
  if (now < failing_at_ || (connected_at_ && (problem_.empty() || is_synced_)))
    return std::nullopt;
  const auto problem = m::utf8_front(problem_, m::peering::peer_text_bytes_max);
  const bool is_failing =
      stored_.state() == m::Peering::FAILING && !m::peering::is_suspended(stored_);
  if (is_failing && (problem.empty() || problem == stored_.problem() || now < rewrite_at_))
    return std::nullopt;
  wanted.set_state(m::Peering::FAILING);
  wanted.set_problem(problem.empty() ? "the peer has not connected" : std::string(problem));
  wanted.set_synced_until(
      current_until_ ? unix_now_ns - std::chrono::nanoseconds(now - *current_until_).count()
                     : stored_.synced_until());
  return wanted;
}

std::optional<m::PeeringWrite> link_core::next_write(link_time now, std::int64_t unix_now_ns) {
  auto wanted = now < write_at_ ? std::nullopt : wanted_state(now, unix_now_ns);
  if (!wanted)
    return std::nullopt;
  write_at_ = link_time::max();
  m::PeeringWrite write;
  write.set_verb(m::PeeringWrite::SET_STATE);
  wanted->set_id(stored_.id());
  *write.mutable_peering() = *std::move(wanted);
  return write;
}

void link_core::written(link_time now, bool succeeded) {
  write_at_ = succeeded ? now : now + write_retry_pause;
  rewrite_at_ = now + problem_rewrite_pause;
}

}  // namespace troupe::actors::peering
