#include "actors/gossip_member/gossip_metrics.hpp"

namespace troupe::actors::gossip {

namespace {

metric_name in(const std::string& network, std::string path) {
  return {std::move(path), {{"network", network}}};
}

metric_name instances(const std::string& network, std::string state) {
  return {"memberlist.node.instances", {{"network", network}, {"node_state", std::move(state)}}};
}

constexpr const char* instances_help = "Gossip pool members in this state.";

}  // namespace

gossip_metrics::gossip_metrics(metrics_registry& all, const std::string& network)
    : received_bytes(all.counter(in(network, "memberlist.udp.received"),
                                 "Bytes received in gossip UDP packets.")),
      sent_bytes(
          all.counter(in(network, "memberlist.udp.sent"), "Bytes sent in gossip UDP packets.")),
      streams_accepted(
          all.counter(in(network, "memberlist.tcp.accept"), "Gossip TCP connections accepted.")),
      streams_dialled(
          all.counter(in(network, "memberlist.tcp.connect"), "Gossip TCP connections opened.")),
      events(all.counter(in(network, "serf.events"), "User events received.")),
      queries(all.counter(in(network, "serf.queries"), "Serf queries received.")),
      health_score(all.gauge(
          in(network, "memberlist.health.score"),
          "Lifeguard health score of this node: 0 is healthy, and higher values slow its probes.")),
      joined_(all.counter(in(network, "serf.member.join"), "Members that joined.")),
      updated_(all.counter(in(network, "serf.member.update"),
                           "Members whose tags or address were updated.")),
      failed_(all.counter(in(network, "serf.member.failed"), "Members that failed.")),
      left_(all.counter(in(network, "serf.member.left"), "Members that left.")),
      reaped_(all.counter(in(network, "serf.member.reap"), "Members that were reaped.")),
      alive_members_(all.gauge(instances(network, "alive"), instances_help)),
      failed_members_(all.gauge(instances(network, "dead"), instances_help)),
      left_members_(all.gauge(instances(network, "left"), instances_help)),
      suspicions_(all.counter(in(network, "memberlist.msg.suspect"),
                              "Times that a member was marked as suspect.")),
      flaps_(all.counter(in(network, "serf.member.flap"),
                         "Members that failed and rejoined shortly after (flaps).")) {}

void gossip_metrics::count(serf::member_event_kind kind) const {
  switch (kind) {
    case serf::member_event_kind::joined:
      return joined_.add();
    case serf::member_event_kind::updated:
      return updated_.add();
    case serf::member_event_kind::failed:
      return failed_.add();
    case serf::member_event_kind::left:
      return left_.add();
    case serf::member_event_kind::reaped:
      return reaped_.add();
  }
}

void gossip_metrics::set_totals(std::uint64_t suspicions, std::uint64_t flaps) {
  for (; suspicions_counted_ < suspicions; ++suspicions_counted_)
    suspicions_.add();
  for (; flaps_counted_ < flaps; ++flaps_counted_)
    flaps_.add();
}

void gossip_metrics::set(const serf::serf_stats& stats) const {
  alive_members_.set(static_cast<double>(stats.members - stats.failed - stats.left));
  failed_members_.set(static_cast<double>(stats.failed));
  left_members_.set(static_cast<double>(stats.left));
}

}  // namespace troupe::actors::gossip
