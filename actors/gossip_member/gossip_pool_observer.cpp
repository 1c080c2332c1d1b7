// Connects observer_core to the pool's members and datagrams.
#include <utility>

#include "actors/gossip_member/gossip_pool.hpp"

namespace troupe::actors::gossip {

void gossip_pool::announce_stop() {
  if (observer_)
    observer_->announce_stop();
}

void gossip_pool::take_probe(wire::observer_probe probe, const endpoint& from,
                             swim::time_point now) {
  if (observer_) {
    if (const auto response = observer_->on_probe(probe, now))
      send_probe(*response, from);
  } else if (probe.type == wire::observer_probe::kind::request) {
    // This node had the setting on before a crash.
    probe.type = wire::observer_probe::kind::opt_out;
    send_probe(probe, from);
  }
}

void gossip_pool::send_probe(const wire::observer_probe& probe, const endpoint& to) {
  serf::direct_message message;
  message.to = to;
  message.payload = wire::encode_observer_probe(probe);
  send_direct(message);
}

void gossip_pool::carry_observer(swim::time_point now) {
  if (!observer_)
    return;
  const auto& events = output_.serf.member_events;
  for (const auto& event : events) {
    const auto member = serf::described(*event.about, event.status);
    const auto position = exclusion::position_of(member.name);
    if (member.status == serf::member_status::alive &&
        member.tags.contains(exclusion::observer_tag))
      observer_ring_[position] = member.where;
    else
      observer_ring_.erase(position);
  }
  if (!events.empty()) {
    std::vector<exclusion::subject> subjects;
    exclusion::for_each_subject(observer_ring_, observer_->position(), [&](const auto& entry) {
      subjects.push_back({entry.first, {.where = entry.second}});
      return true;
    });
    observer_->set_subjects(subjects, now);
  }
  for (const auto& probe : observer_->take_probes(now))
    send_probe(probe.message, probe.to.where);
  output_.report = observer_->take_report(now);
}

}  // namespace troupe::actors::gossip
