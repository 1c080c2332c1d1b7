// One node's part: probes its subjects, responds to its observers, and decides what to report.
// Pure.
#pragma once

#include <optional>
#include <vector>

#include "actors/gossip_member/exclusion/observer_ring.hpp"
#include "actors/gossip_member/swim/swim_types.hpp"
#include "actors/gossip_member/wire/observer_probe.hpp"
#include "messages/gossip/exclusion_timing.hpp"

namespace troupe::actors::gossip::exclusion {

struct neighbor {
  ring_position position = 0;
  swim::address address;
  bool knows_alerts = true;  // not before 0.14.0, which probes all of its subjects instead
};

// Both in the order of their distance on the ring.
struct neighborhood {
  std::vector<neighbor> subjects;
  std::vector<neighbor> observers;
};

// `describe` returns the optional neighbor for an entry of `ring`, a map by position.
template <class Ring, class Describe>
neighborhood neighborhood_of(const Ring& ring, ring_position self, Describe describe) {
  const auto into = [&describe](std::vector<neighbor>& list) {
    return [&describe, &list](const auto& entry) {
      const std::optional<neighbor> found = describe(entry);
      if (found)
        list.push_back(*found);
      return found.has_value();
    };
  };
  neighborhood found;
  for_each_subject(ring, self, into(found.subjects));
  for_each_observer(ring, self, into(found.observers));
  return found;
}

struct outgoing_probe {
  swim::address to;
  wire::observer_probe message;
};

class observer_core {
 public:
  observer_core(messages::exclusion_timing timing, ring_position self, time_point now);

  void set_neighbors(neighborhood wanted, time_point now);
  // Returns the response, if it is a request for this node.
  std::optional<wire::observer_probe> on_probe(wire::observer_probe probe,
                                               const swim::address& from, time_point now);
  // Requests get an opt_out from now on. Returns the notices for this node's observers.
  std::vector<outgoing_probe> announce_stop();
  // Whether each of them has been sent the opt_out.
  bool has_opted_out() const { return is_stopping_ && uninformed_.empty(); }

  // Call both after each input, and at next_deadline().
  std::vector<outgoing_probe> take_probes(time_point now);
  std::optional<observer_report> take_report(time_point now);
  time_point next_deadline() const;

  ring_position position() const { return self_; }
  // The subjects that it would report if they stopped responding.
  const messages::exclusion_timing& timing() const { return timing_; }
  std::size_t armed_subjects() const;  // without former ones

 private:
  using duration = std::chrono::nanoseconds;

  // What has been done about a missing response.
  enum class escalation : std::uint8_t { none, retried, alerted };

  struct observed {
    neighbor node;
    bool is_armed = false;  // it has responded, and has not opted out since
    bool is_reported = false;
    bool has_new_opt_out = false;
    bool is_probed = false;  // in this round
    escalation step = escalation::none;
    duration round_trip{0};
    time_point acknowledged = time_point::min();  // when its newest answered probe was sent
    time_point silent_since = time_point::max();  // when its oldest pending probe was sent
    time_point last_alert = time_point::min();    // from another observer
    time_point expires = time_point::max();       // of a former subject
  };

  observed* find(ring_position subject);
  void on_alert(observed& about, time_point now);
  void on_response(observed& from, const wire::observer_probe& probe, time_point now);
  void start_round(time_point now);
  bool escalate(observed& one, time_point now) const;
  void add_alerts(const observed& about, std::vector<outgoing_probe>& to) const;
  bool needs_probes(const observed& one, time_point now) const;
  duration retry_delay(const observed& one) const;
  time_point next_escalation(const observed& one) const;

  messages::exclusion_timing timing_;
  ring_position self_;
  bool is_stopping_ = false;
  std::vector<observed> subjects_;
  std::vector<neighbor> observers_;
  std::vector<neighbor> uninformed_;  // of its stop
  time_point next_round_;
  bool is_round_prompted_ = false;  // by a request
  // The latest run of rounds that were each sent on time and answered by some subject.
  time_point first_good_round_ = time_point::min();
  time_point last_good_round_ = time_point::min();
  observer_report reported_;
  time_point next_report_ = time_point::max();
  time_point repeat_until_{};
  time_point next_timeout_ = time_point::max();
};

}  // namespace troupe::actors::gossip::exclusion
