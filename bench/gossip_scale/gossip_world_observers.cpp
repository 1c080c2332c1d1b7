// exclude_unresponsive_nodes in a gossip_world, with the agents' own cores. Raft is left out: the
// leader's verdict takes effect at once.
#include <utility>

#include "bench/gossip_scale/gossip_world.hpp"
#include "bench/gossip_scale/gossip_world_parts.hpp"
#include "bench/gossip_scale/wire_scale.hpp"

namespace troupe::gossip_scale {

namespace {

// With the type byte of a user message.
constexpr std::size_t probe_packet_bytes = 1 + actors::gossip::wire::observer_probe_bytes;
// An estimate of the RPC, with a token and the headers of TLS, TCP and IP.
constexpr std::size_t report_rpc_bytes = 250;

}  // namespace

void gossip_world::start_exclusion(const messages::exclusion_timing& timing) {
  verdicts_ = std::make_unique<exclusion::verdict_core>(timing);
  for (std::uint32_t i = 0; i < options_.members; ++i) {
    const auto& name = directory_.name({i});
    ring_.emplace(exclusion::position_of(name), member_number{i});
    verdicts_->set_member(name, options_.acquainted || i == options_.leader.value);
  }
  decide();
}

void gossip_world::decide() {
  const auto changes = verdicts_->decide(now_);
  if (on_verdicts_)
    on_verdicts_(changes);
  events_.push((elapsed() + exclusion::decision_interval).count(), event_kinds::decision, 0);
}

bool gossip_world::is_in_view(member_number observer, member_number about) const {
  const auto state = belief(observer, about);
  return state == swim::member_state::alive || state == swim::member_state::suspect;
}

void gossip_world::run_observer(member_number number) {
  auto& member = members_[number.value];
  auto& observer = *member.observer;
  if (number == options_.leader) {
    for (const auto& each : output_.events)
      verdicts_->set_member(directory_.name(each.about), is_in_view(number, each.about));
  }
  member.has_view_changed = member.has_view_changed || !output_.events.empty();
  if (now_ >= observer.next_deadline() && std::exchange(member.has_view_changed, false)) {
    const auto describe = [&](const auto& entry) -> std::optional<exclusion::neighbor> {
      if (!is_in_view(number, entry.second))
        return std::nullopt;
      return exclusion::neighbor{entry.first, {.member = entry.second}};
    };
    observer.set_neighbors(exclusion::neighborhood_of(ring_, observer.position(), describe), now_);
  }
  for (const auto& probe : observer.take_probes(now_))
    send_probe(number, probe.to.member, probe.message);
  if (auto report = observer.take_report(now_))
    member.reports.push_back(*std::move(report));
  if (!member.is_still) {
    for (auto& report : std::exchange(member.reports, {}))
      send_report(number, std::move(report));
  }
}

void gossip_world::send_probe(member_number from, member_number to, const observer_probe& probe) {
  ++traffic_.packets_sent;
  traffic_.packet_bytes_sent += probe_packet_bytes;
  if (scale_)
    scale_->put_plain(probe_packet_bytes);
  const auto slot = new_flight(from, to);
  flights_[slot].probe = probe;
  if (auto& sender = members_[from.value]; sender.is_still)
    sender.outgoing.push_back(slot);
  else
    launch(slot);
}

void gossip_world::deliver_probe(std::uint32_t slot, const observer_probe& probe) {
  const auto sender = flights_[slot].from;
  const auto receiver = flights_[slot].to;
  ++traffic_.packets_delivered;
  ++traffic_.messages_delivered;
  free_flights_.push_back(slot);
  if (const auto response =
          members_[receiver.value].observer->on_probe(probe, {.member = sender}, now_))
    send_probe(receiver, sender, *response);
  carry_out(receiver);
}

void gossip_world::send_report(member_number from, exclusion::observer_report report) {
  traffic_.report_bytes += report_rpc_bytes;
  if (const auto takes = network_.stream(from, options_.leader, false, network_random_))
    at(elapsed() + *takes, [this, from, report = std::move(report)] {
      verdicts_->on_report(directory_.name(from), report, now_);
    });
}

}  // namespace troupe::gossip_scale
