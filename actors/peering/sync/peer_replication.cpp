#include "actors/peering/sync/peer_replication.hpp"

#include <utility>

#include "actors/peering/sync/sync_window.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::peering {

namespace {

static_assert(batch_bytes + 2 * m::peering::imported_name_bytes_max +
                  m::peering::imported_instance_bytes_max <
              received_message_bytes);
static_assert(received_message_bytes <= sync_message_bytes_max);

struct sync_metrics {
  counter_metric& bytes_sent = process_metrics().counter(
      {"peering.sync.bytes_sent"}, "Bytes of catalog replication sent to peers.");
  counter_metric& bytes_received = process_metrics().counter(
      {"peering.sync.bytes_received"}, "Bytes of catalog replication received from peers.");
  counter_metric& instances_sent = process_metrics().counter(
      {"peering.sync.instances_sent"}, "Changed or removed service instances sent to peers.");
  counter_metric& instances_received =
      process_metrics().counter({"peering.sync.instances_received"},
                                "Changed or removed service instances received from peers.");
  gauge_metric& withheld = process_metrics().gauge(
      {"peering.sync.withheld"},
      "Exported services and instances that are not sent to connected peers, because they are "
      "invalid or exceed a limit.");
};

const sync_metrics& sync_counters() {
  static const sync_metrics metrics;
  return metrics;
}

void count_instances(const m::SyncMessage& message, counter_metric& counter) {
  const auto& changes = message.batch().changes();
  if (const auto count = changes.changed_size() + changes.removed_size(); count > 0)
    counter.add(count);
}

}  // namespace

peer_replication::peer_replication(const m::Peering& peering, sync_channel& channel,
                                   shared_parts shared)
    : id_(peering.id()),
      name_(peering.name()),
      channel_(&channel),
      shared_(std::move(shared)),
      exporter_(steady_now()),
      exports_(exporter_, *shared_.mesh, name_, shared_.datacenter),
      importer_(peering.peer()),
      stored_(id_) {}

peer_replication::~peer_replication() {
  sync_counters().withheld.add(-static_cast<double>(counted_withheld_));
}

void peer_replication::receive(std::string_view bytes) {
  if (failure_)
    return;
  sync_counters().bytes_received.add(static_cast<double>(bytes.size()));
  m::SyncMessage message;
  if (bytes.size() > received_message_bytes ||
      !message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return fail("the peer sent a replication message that is malformed or too large");
  count_instances(message, sync_counters().instances_received);
  if (const auto handled = dispatch(message); !handled)
    fail(handled.error().detail);
  shared_.wake();
}

m::result<void> peer_replication::dispatch(const m::SyncMessage& message) {
  switch (message.kind_case()) {
    case m::SyncMessage::kSummary:
      return exporter_.receive(message.summary(), steady_now());
    case m::SyncMessage::kAck:
      return exporter_.receive(message.ack());
    case m::SyncMessage::kExpand:
      return importer_.receive(message.expand());
    case m::SyncMessage::kBatch:
      return importer_.receive(message.batch());
    default:
      return m::failure{m::errc::bad_request, "the peer sent an unknown replication message"};
  }
}

void peer_replication::fail(std::string reason) {
  if (failure_)
    return;
  failure_ = std::move(reason);
  shared_.wake();
}

void peer_replication::propose(import_core::proposal proposal) {
  shared_.raft->propose_import(
      id_, std::move(proposal.changes),
      [weak = weak_from_this(), number = proposal.number](const m::result<void>& outcome) {
        if (const auto self = weak.lock())
          self->on_commit(number, outcome);
      });
}

void peer_replication::on_commit(std::uint64_t number, const m::result<void>& outcome) {
  if (!outcome) {
    const auto& why = outcome.error();
    fail("failed to store imports: " +
         (why.code == m::errc::not_leader ? "the server is no longer the leader" : why.detail));
  } else if (number == 0) {
    is_past_barrier_ = true;
  } else if (const auto ordered = importer_.committed(number); !ordered) {
    fail(ordered.error().detail);
  }
  shared_.wake();
}

bool peer_replication::advance(const storage::read_transaction* txn, bool is_mesh_indexed) {
  if (!std::exchange(has_proposed_barrier_, true))
    propose({});
  bool has_more = false;
  const auto read = [&] { has_more = read_state(*txn, is_mesh_indexed); };
  if (!failure_ && is_past_barrier_ && txn != nullptr &&
      !completes(fault_area::peering, "reading the catalog", read))
    fail("internal error");
  if (!failure_)
    flush();
  else if (!std::exchange(has_reported_failure_, true))
    channel_->fail(*failure_);
  return has_more && !failure_;
}

bool peer_replication::read_state(const storage::read_transaction& txn, bool is_mesh_indexed) {
  // The imports are no longer what the peer believes, and the peering itself may be another.
  const auto restored = storage::restored_index(txn);
  if (std::exchange(restored_index_, restored).value_or(restored) != restored) {
    fail("a snapshot was restored; reconnecting to compare the catalogs");
    return false;
  }
  if (stored_ && !stored_->advance(txn, keys_per_turn)) {
    importer_.start(stored_->take());
    stored_.reset();
  }
  const auto has_more =
      is_mesh_indexed ? exports_.advance(txn, keys_per_turn, steady_now()) : m::result<bool>(false);
  if (const auto& why = txn.failed())  // what was not found must not count as removed
    fail("failed to read the catalog: " + why->detail);
  if (!has_more)
    fail(has_more.error().detail);
  return stored_ || (has_more && *has_more);
}

void peer_replication::flush() {
  for (auto& proposal : importer_.take_proposals())
    propose(std::move(proposal));
  for (const auto& outgoing : {importer_.take_messages(), exporter_.take_messages()}) {
    for (const auto& message : outgoing) {
      auto bytes = message.SerializeAsString();
      sync_counters().bytes_sent.add(static_cast<double>(bytes.size()));
      count_instances(message, sync_counters().instances_sent);
      channel_->send(std::move(bytes));
    }
  }
  if (importer_.has_caught_up() && !std::exchange(has_reported_sync_, true))
    channel_->synced();
  report_omissions();
}

void peer_replication::report_omissions() {
  constexpr std::chrono::minutes warning_interval{1};
  const auto withheld = exporter_.withheld_count();
  sync_counters().withheld.add(static_cast<double>(withheld) -
                               static_cast<double>(std::exchange(counted_withheld_, withheld)));
  auto text = problem();
  const auto now = steady_now();
  if (text == logged_problem_ || (warned_at_ && now < *warned_at_ + warning_interval))
    return;
  logged_problem_ = std::move(text);
  if (logged_problem_.empty())
    return;
  warned_at_ = now;
  log::warn("peering: incomplete: peer={} problem={}", name_, logged_problem_);
}

std::chrono::milliseconds peer_replication::lag() const {
  const auto oldest = exporter_.oldest_change();
  return oldest ? std::chrono::duration_cast<std::chrono::milliseconds>(steady_now() - *oldest)
                : std::chrono::milliseconds(0);
}

std::string peer_replication::problem() const {
  std::string text;
  if (!exporter_.omissions().empty())
    text = "not sent to the peer: " + exporter_.omissions();
  if (!importer_.omissions().empty())
    text.append(text.empty() ? "" : "; ").append("not sent by the peer: " + importer_.omissions());
  return text;
}

}  // namespace troupe::actors::peering
