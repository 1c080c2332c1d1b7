// Connects observer_core to the pool's members and datagrams.
#include <algorithm>
#include <utility>

#include "actors/gossip_member/exclusion/offer.hpp"
#include "actors/gossip_member/gossip_pool.hpp"

namespace troupe::actors::gossip {

void gossip_pool::announce_stop() {
  if (!observer_)
    return;
  for (const auto& notice : observer_->announce_stop())
    send_probe(notice.message, notice.to.where);
}

void gossip_pool::take_probe(wire::observer_probe probe, const endpoint& from,
                             swim::time_point now) {
  if (observer_) {
    if (const auto response = observer_->on_probe(probe, {.where = from}, now))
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

void gossip_pool::set_exclusion(const messages::exclusion_options& options, swim::time_point now) {
  settings_.exclusion = options;
  update_offer();
  apply_exclusion(now);
}

// Returns true if it has changed.
bool gossip_pool::update_offer() {
  auto servers = serf_.servers();
  std::erase_if(servers,
                [](const auto& each) { return each.status != serf::member_status::alive; });
  // Without a live server the offer is unknown, and an outage should not change every node's tags.
  if (servers.empty())
    return false;
  const auto offer = exclusion::offer_of(servers);
  return std::exchange(exclusion_offer_, offer) != offer;
}

// Returns true if this node's tags may have changed.
bool gossip_pool::follow_servers(swim::time_point now) {
  if (settings_.exclusion.enabled == false || output_.serf.member_events.empty() || !update_offer())
    return false;
  apply_exclusion(now);
  return true;
}

void gossip_pool::apply_exclusion(swim::time_point now) {
  const auto self = serf_.find(name());
  if (!self || self->status != serf::member_status::alive)
    return;
  auto tags = self->tags;
  const auto timing = exclusion::apply_options(settings_.exclusion, exclusion_offer_, tags);
  if (tags != self->tags) {
    if (const auto set = serf_.set_tags(std::move(tags)); !set)
      return warn("failed to apply exclude_unresponsive_nodes: " + set.error().detail);
  }
  if (timing == (observer_ ? std::optional(observer_->timing()) : std::nullopt))
    return;
  observer_.reset();
  observer_ring_.clear();
  if (!timing)
    return;
  for (const auto& member : serf_.members())
    place_on_ring(member);
  choose_neighbors(observer_.emplace(*timing, exclusion::position_of(name()), now), now);
}

void gossip_pool::place_on_ring(const serf::member& member) {
  const auto position = exclusion::position_of(member.name);
  const auto tag = member.tags.find(exclusion::observer_tag);
  if (member.status == serf::member_status::alive && tag != member.tags.end())
    observer_ring_[position] = {position, {.where = member.where}, tag->second != "1"};
  else
    observer_ring_.erase(position);
}

void gossip_pool::choose_neighbors(exclusion::observer_core& observer, swim::time_point now) {
  const auto describe = [](const auto& entry) { return entry.second; };
  observer.set_neighbors(exclusion::neighborhood_of(observer_ring_, observer.position(), describe),
                         now);
}

void gossip_pool::carry_observer(swim::time_point now) {
  if (!observer_)
    return;
  auto& observer = *observer_;
  const auto& events = output_.serf.member_events;
  for (const auto& event : events)
    place_on_ring(serf::described(*event.about, event.status));
  if (!events.empty())
    choose_neighbors(observer, now);
  for (const auto& probe : observer.take_probes(now))
    send_probe(probe.message, probe.to.where);
  output_.report = observer.take_report(now);
}

}  // namespace troupe::actors::gossip
