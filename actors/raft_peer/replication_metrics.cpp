#include "actors/raft_peer/replication_metrics.hpp"

#include <algorithm>

namespace troupe::actors::raft {

replication_metrics::peer::peer(metrics_registry& all, const std::string& id)
    : labels{{"peer_id", id}},
      heartbeat(all.sample({"raft.replication.heartbeat", labels},
                           "Round-trip time of a heartbeat, in milliseconds.")),
      append(all.sample({"raft.replication.appendEntries.rpc", labels},
                        "Time for a follower to receive and fsync entries, in milliseconds.")),
      entries(all.counter({"raft.replication.appendEntries.logs", labels},
                          "Entries that a follower acknowledged.")),
      snapshot(
          all.sample({"raft.replication.installSnapshot", labels},
                     "Time for a follower to receive and install a snapshot, in milliseconds.")) {}

void replication_metrics::observe(const messages::RaftMessage& message, const raft_core& core,
                                  time_point now) {
  const auto* progress = core.progress_of(message.from());
  if (progress == nullptr)
    return;
  auto& from = peers_.try_emplace(message.from(), all_, message.from()).first->second;
  const auto sent_at = [](const auto& reply) {
    return time_point(nanoseconds(reply.sent_at_ns()));
  };
  // A response to a request of an earlier term has no echo.
  const auto is_current = [&](const auto& reply) {
    return reply.sent_at_ns() != 0 && reply.term() == core.log().last().term.value;
  };
  if (const auto& reply = message.append_reply(); is_current(reply) && reply.success()) {
    const bool had_entries = reply.match_index() > reply.prev_log_index();
    (had_entries ? from.append : from.heartbeat).add(now - sent_at(reply));
    if (had_entries)
      from.entries.add(static_cast<double>(reply.match_index() - reply.prev_log_index()));
  }
  if (const auto& reply = message.install_snapshot_reply();
      is_current(reply) && progress->is_installing() &&
      progress->transfer_number() == reply.transfer()) {
    const std::pair transfer(reply.term(), reply.transfer());
    if (std::exchange(from.transfer, transfer) != transfer)
      from.transfer_began = sent_at(reply);
    if (reply.done())
      from.snapshot.add(now - from.transfer_began);
  }
}

void replication_metrics::retire_removed(const messages::RaftConfiguration& configuration) {
  std::erase_if(peers_, [&](const auto& each) {
    const bool is_removed = std::ranges::none_of(
        configuration.servers(), [&](const auto& server) { return server.id() == each.first; });
    if (is_removed)
      all_.retire(each.second.labels);
    return is_removed;
  });
}

}  // namespace troupe::actors::raft
