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

struct subject {
  ring_position position = 0;
  swim::address address;
};

struct outgoing_probe {
  swim::address to;
  wire::observer_probe message;
};

class observer_core {
 public:
  observer_core(messages::exclusion_timing timing, ring_position self, time_point now);

  void set_subjects(const std::vector<subject>& wanted, time_point now);
  // Returns the response, if it is a request for this node.
  std::optional<wire::observer_probe> on_probe(wire::observer_probe probe, time_point now);
  void announce_stop() { is_stopping_ = true; }

  // Call both after each input, and at next_deadline().
  std::vector<outgoing_probe> take_probes(time_point now);
  std::optional<observer_report> take_report(time_point now);
  time_point next_deadline() const;

  ring_position position() const { return self_; }
  // The subjects that it would report if they stopped responding.
  std::size_t armed_subjects() const;

 private:
  struct observed {
    subject node;
    bool is_armed = false;  // it has responded, and has not opted out since
    bool is_reported = false;
    time_point acknowledged = time_point::min();  // when its newest answered probe was sent
    time_point expires = time_point::max();       // of a former subject
  };

  void on_response(const wire::observer_probe& probe, time_point now);
  time_point timeout_of(const observed& one) const;

  messages::exclusion_timing timing_;
  ring_position self_;
  bool is_stopping_ = false;
  std::vector<observed> subjects_;
  time_point next_round_;
  // The latest run of rounds that were each sent on time and answered by some subject.
  time_point first_good_round_ = time_point::min();
  time_point last_good_round_ = time_point::min();
  observer_report reported_;
  time_point next_report_ = time_point::max();
  time_point repeat_until_{};
  time_point next_timeout_ = time_point::max();
};

}  // namespace troupe::actors::gossip::exclusion
