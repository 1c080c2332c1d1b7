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
      gossip_time(all.sample(in(network, "memberlist.gossip"),
                             "Time to send one round of gossip, in milliseconds.")),
      push_pull_time(all.sample(in(network, "memberlist.pushPullNode"),
                                "Duration of a push/pull that this agent began, in milliseconds.")),
      stream_bytes(all.counter(in(network, "memberlist.tcp.sent"),
                               "Bytes sent over gossip TCP connections.")),
      append_time(all.sample(in(network, "serf.snapshot.appendLine"),
                             "Time to append to the Serf snapshot, in milliseconds.")),
      compact_time(all.sample(in(network, "serf.snapshot.compact"),
                              "Time to rewrite the Serf snapshot, in milliseconds.")),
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
                         "Members that failed and rejoined shortly after (flaps).")),
      alives_(all.counter(in(network, "memberlist.msg.alive"),
                          "Alive messages that changed a member.")),
      deaths_(all.counter(in(network, "memberlist.msg.dead"),
                          "Times that a member was marked as dead or left.")),
      degraded_probes_(all.counter(in(network, "memberlist.degraded.probe"),
                                   "Probes slowed by this node's health score.")),
      degraded_timeouts_(all.counter(in(network, "memberlist.degraded.timeout"),
                                     "Suspicions that expired with too few confirmations.")),
      probe_time_(all.sample(in(network, "memberlist.probeNode"),
                             "Time until a probe was acknowledged or failed, in milliseconds.")),
      coordinate_move_(all.sample(in(network, "serf.coordinate.adjustment-ms"),
                                  "Change of this node's coordinate, in milliseconds.")),
      sent_(all.sample(in(network, "serf.msgs.sent"), "Size of a Serf broadcast sent.")),
      received_(all.sample(in(network, "serf.msgs.received"),
                           "Size of a Serf message received over UDP.")),
      broadcasts_(
          all.sample(in(network, "memberlist.queue.broadcasts"), "Queued membership updates.")),
      intent_queue_(all.sample(in(network, "serf.queue.Intent"), "Queued join and leave intents.")),
      event_queue_(all.sample(in(network, "serf.queue.Event"), "Queued user events.")),
      query_queue_(all.sample(in(network, "serf.queue.Query"), "Queued Serf queries.")) {}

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

void gossip_metrics::total::set(std::uint64_t count) {
  metric.add_batch(count - counted, static_cast<double>(count - counted));
  counted = count;
}

void gossip_metrics::add(const pool_output::measurements& measured) const {
  if (measured.probe_time)
    probe_time_.add(*measured.probe_time);
  if (measured.coordinate_move)
    coordinate_move_.add(*measured.coordinate_move);
  for (const auto bytes : measured.sent_bytes)
    sent_.add(static_cast<double>(bytes));
  for (const auto bytes : measured.received_bytes)
    received_.add(static_cast<double>(bytes));
}

void gossip_metrics::update(const gossip_pool& pool, swim::time_point now) {
  const auto& counters = pool.swim().counters();
  suspicions_.set(counters.suspicions);
  alives_.set(counters.alives);
  deaths_.set(counters.deaths);
  degraded_probes_.set(counters.degraded_probes);
  degraded_timeouts_.set(pool.swim().unconfirmed_timeouts());
  flaps_.set(pool.serf().counters().flaps);
  // Ticks are more frequent while something is queued, which would skew the samples.
  if (now < queues_due_)
    return;
  queues_due_ = now + std::chrono::seconds(1);
  const auto stats = pool.serf().stats();
  broadcasts_.add(static_cast<double>(pool.swim().queued_broadcasts()));
  intent_queue_.add(static_cast<double>(stats.intent_queue));
  event_queue_.add(static_cast<double>(stats.event_queue));
  query_queue_.add(static_cast<double>(stats.query_queue));
}

void gossip_metrics::set(const serf::serf_stats& stats) const {
  alive_members_.set(static_cast<double>(stats.members - stats.failed - stats.left));
  failed_members_.set(static_cast<double>(stats.failed));
  left_members_.set(static_cast<double>(stats.left));
}

}  // namespace troupe::actors::gossip
