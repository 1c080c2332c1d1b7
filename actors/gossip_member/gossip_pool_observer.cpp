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
    // This node had the setting on before a crash or a reload.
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

messages::result<void> gossip_pool::set_exclusion(std::optional<messages::exclusion_timing> timing,
                                                  swim::time_point now) {
  auto self = serf_.find(name());
  if (timing == settings_.exclusion || !self)
    return {};
  self->tags.erase(exclusion::observer_tag);
  if (timing)
    self->tags[exclusion::observer_tag] = "1";
  if (auto set = serf_.set_tags(self->tags); !set)
    return set;
  settings_.exclusion = timing;
  observer_.reset();
  observer_ring_.clear();
  if (!timing)
    return {};
  for (const auto& member : serf_.members())
    place_on_ring(member);
  choose_subjects(observer_.emplace(*timing, exclusion::position_of(name()), now), now);
  return {};
}

void gossip_pool::place_on_ring(const serf::member& member) {
  const auto position = exclusion::position_of(member.name);
  if (member.status == serf::member_status::alive && member.tags.contains(exclusion::observer_tag))
    observer_ring_[position] = member.where;
  else
    observer_ring_.erase(position);
}

void gossip_pool::choose_subjects(exclusion::observer_core& observer, swim::time_point now) {
  std::vector<exclusion::subject> subjects;
  exclusion::for_each_subject(observer_ring_, observer.position(), [&](const auto& entry) {
    subjects.push_back({entry.first, {.where = entry.second}});
    return true;
  });
  observer.set_subjects(subjects, now);
}

void gossip_pool::carry_observer(swim::time_point now) {
  if (!observer_)
    return;
  auto& observer = *observer_;
  const auto& events = output_.serf.member_events;
  for (const auto& event : events)
    place_on_ring(serf::described(*event.about, event.status));
  if (!events.empty())
    choose_subjects(observer, now);
  for (const auto& probe : observer.take_probes(now))
    send_probe(probe.message, probe.to.where);
  output_.report = observer.take_report(now);
}

}  // namespace troupe::actors::gossip
