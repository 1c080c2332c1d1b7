// The requests under way to one other node: so many in flight, some more waiting their turn, the
// rest refused; each with a deadline. Waiting flows take turns, so a flood delays little but
// itself. Blocking queries, which wait at the other side by nature, have a number of their own and
// never take a place of the window. Pure; `Held` is whatever the shell needs to send the request
// and to answer it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/rpc/admission/wait_limit.hpp"
#include "actors/rpc/transport/link_core.hpp"
#include "messages/ids.hpp"
#include "messages/limits/rpc.hpp"

namespace troupe::actors::link {

using request_ticket = messages::named<struct request_ticket_tag, std::uint64_t>;

struct request_window_options {
  std::size_t in_flight_max = messages::limits::link_window_requests;
  std::size_t queued_max = messages::limits::link_queue_requests_max;
  std::size_t queued_bytes_max = messages::limits::link_queue_bytes_max;
  std::size_t blocking_max = messages::limits::link_blocking_queries_max;
};

// What the window must know of a request.
struct request_shape {
  std::size_t bytes = 0;
  bool blocking = false;
  time_point deadline;
  std::size_t flow = 0;  // equal for one caller's requests of one class
  time_point arrived{};
  bool needs_leader = true;  // the others have a window of their own
  link_use use = link_use::request;
};

template <class Held>
class request_window {
 public:
  explicit request_window(request_window_options options) : options_(options) {}

  // The server holds requests until it has a leader, so a full window is no sign of overload.
  void set_leaderless(bool is_so) {
    lanes_[1].extra_slots = is_so ? messages::limits::link_held_requests : 0;
  }

  // Takes `held`, or nothing: there is no room, and it is untouched.
  std::optional<request_ticket> admit(Held& held, const request_shape& shape) {
    if (shape.blocking ? blocking_ >= options_.blocking_max : !has_room_to_queue(shape))
      return std::nullopt;
    const request_ticket ticket{++last_ticket_};
    if (shape.blocking)
      ++blocking_;
    else
      enter_queue(ticket, shape);
    ++count_of(shape.use);
    const auto round = shape.blocking ? 0 : next_round_of(shape);
    lane_of(shape).turns.emplace(round, ticket);
    deadlines_.emplace(shape.deadline, ticket);
    entries_.emplace(ticket.value, entry{std::move(held), shape, round, false});
    return ticket;
  }

  // The next request that may be sent now; it counts as in flight from here on.
  std::optional<std::pair<request_ticket, Held*>> next() {
    for (auto& in : lanes_) {
      if (in.turns.empty())
        continue;
      const auto [round, ticket] = *in.turns.begin();
      auto& chosen = entries_.at(ticket.value);
      if (!chosen.shape.blocking) {
        if (in.in_flight >= options_.in_flight_max + in.extra_slots)
          continue;
        in.round = round;
        leave_queue(ticket, chosen);
        ++in.in_flight;
      }
      in.turns.erase(in.turns.begin());
      chosen.sent = true;
      return std::pair(ticket, &chosen.held);
    }
    return std::nullopt;
  }

  // Answered, or its sender is gone.
  std::optional<Held> finish(request_ticket ticket) {
    const auto found = entries_.find(ticket.value);
    if (found == entries_.end())
      return std::nullopt;
    auto& done = found->second;
    forget(ticket, done);
    if (!done.sent)
      lane_of(done.shape).turns.erase({done.round, ticket});
    deadlines_.erase({done.shape.deadline, ticket});
    std::optional<Held> held(std::move(done.held));
    entries_.erase(found);
    return held;
  }

  // The oldest request that waits for the window, if it has waited too long. It would time out at
  // the server, and its caller could not know whether it was executed.
  std::optional<request_ticket> overdue(time_point now) const {
    if (arrivals_.empty())
      return std::nullopt;
    const auto oldest = *arrivals_.begin();
    const auto waited = now - entries_.at(oldest.value).shape.arrived;
    return waited > admission::wait_limit(now - backlogged_since_) ? std::optional(oldest)
                                                                   : std::nullopt;
  }

  // Those whose time is over, longest first.
  std::vector<std::pair<request_ticket, Held>> expire(time_point now) {
    std::vector<std::pair<request_ticket, Held>> late;
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
      const auto ticket = deadlines_.begin()->second;
      late.emplace_back(ticket, std::move(*finish(ticket)));
    }
    return late;
  }

  // All of them, and none is left.
  struct drained {
    Held held;
    bool sent;
    request_ticket ticket;
    time_point deadline;
  };
  std::vector<drained> drain() {
    std::vector<drained> all;
    all.reserve(entries_.size());
    for (const auto& [deadline, ticket] : deadlines_) {
      auto& one = entries_.at(ticket.value);
      all.push_back({std::move(one.held), one.sent, ticket, deadline});
    }
    entries_.clear();
    deadlines_.clear();
    lanes_ = {};
    uses_ = {};
    arrivals_.clear();
    queued_bytes_ = blocking_ = 0;
    return all;
  }

  time_point next_deadline() const {
    return deadlines_.empty() ? time_point::max() : deadlines_.begin()->first;
  }
  std::size_t in_flight() const { return lanes_[0].in_flight + lanes_[1].in_flight; }
  std::size_t queued() const { return arrivals_.size(); }
  std::size_t blocking() const { return blocking_; }
  link_use most_urgent_use() const {
    auto use = uses_.size() - 1;
    while (use > 0 && uses_.at(use) == 0)
      --use;
    return static_cast<link_use>(use);
  }

 private:
  struct entry {
    Held held;
    request_shape shape;
    std::uint64_t round;
    bool sent;
  };
  struct waiting_flow {
    std::size_t waiting = 0;
    std::uint64_t last_round = 0;
  };
  struct lane {
    // Those not sent yet, by round. Blocking ones have round 0.
    std::set<std::pair<std::uint64_t, request_ticket>> turns;
    std::unordered_map<std::size_t, waiting_flow> flows;
    std::uint64_t round = 0;    // of the last one sent
    std::size_t in_flight = 0;  // without the blocking ones, like the next
    std::size_t queued = 0;
    std::size_t extra_slots = 0;
  };

  std::size_t& count_of(link_use use) { return uses_.at(static_cast<std::size_t>(use)); }
  lane& lane_of(const request_shape& shape) { return lanes_[shape.needs_leader ? 1 : 0]; }

  // What the window takes at once needs no place in the queue.
  bool has_room_to_queue(const request_shape& shape) {
    const auto all = lane_of(shape).in_flight + lane_of(shape).queued;
    return all < options_.in_flight_max ||
           (all < options_.in_flight_max + options_.queued_max &&
            queued_bytes_ + shape.bytes <= options_.queued_bytes_max);
  }

  // A flow that was idle joins the next round.
  std::uint64_t next_round_of(const request_shape& shape) {
    auto& in = lane_of(shape);
    auto& own = in.flows[shape.flow];
    own.last_round = own.waiting++ == 0 ? in.round + 1 : own.last_round + 1;
    return own.last_round;
  }

  void enter_queue(request_ticket ticket, const request_shape& shape) {
    if (arrivals_.empty())
      backlogged_since_ = shape.arrived;
    arrivals_.insert(ticket);
    ++lane_of(shape).queued;
    queued_bytes_ += shape.bytes;
  }

  void leave_queue(request_ticket ticket, const entry& one) {
    arrivals_.erase(ticket);
    queued_bytes_ -= one.shape.bytes;
    auto& in = lane_of(one.shape);
    --in.queued;
    if (const auto own = in.flows.find(one.shape.flow); --own->second.waiting == 0)
      in.flows.erase(own);
  }

  void forget(request_ticket ticket, const entry& done) {
    --count_of(done.shape.use);
    if (done.shape.blocking) {
      --blocking_;
    } else if (done.sent) {
      --lane_of(done.shape).in_flight;
    } else {
      leave_queue(ticket, done);
    }
  }

  request_window_options options_;
  std::unordered_map<std::uint64_t, entry> entries_;
  std::set<std::pair<time_point, request_ticket>> deadlines_;
  std::array<lane, 2> lanes_;
  std::set<request_ticket> arrivals_;  // of those that wait for the window, oldest first
  time_point backlogged_since_;        // when there last was none
  std::size_t queued_bytes_ = 0;
  std::size_t blocking_ = 0;  // waiting and in flight
  std::array<std::size_t, static_cast<std::size_t>(link_use::request) + 1> uses_{};
  std::uint64_t last_ticket_ = 0;
};

}  // namespace troupe::actors::link
