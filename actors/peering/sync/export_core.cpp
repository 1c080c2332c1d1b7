#include "actors/peering/sync/export_core.hpp"

#include <algorithm>
#include <utility>

#include "actors/peering/sync/import_rules.hpp"
#include "actors/peering/sync/sync_window.hpp"

namespace troupe::actors::peering {

namespace {

// The peer's limit counts stored rows. It adds the node's name once, and its name for us and two
// indexes to the node, the service and each check. This is an upper bound of that size.
held_item held_form(const messages::ImportedInstance& row) {
  constexpr std::size_t added_per_part = 96;
  if (!row.has_instance())
    return {row.digest(), 0};
  const auto& instance = row.instance();
  const auto parts = 2 + static_cast<std::size_t>(instance.checks_size());
  return {row.digest(),
          row.ByteSizeLong() + instance.node().node().size() + parts * added_per_part};
}

std::string describe_item(const messages::ImportedInstance& row) {
  constexpr std::size_t name_bytes = 64;
  return row.has_instance() ? describe_instance(row)
                            : "service \"" + printable(row.service(), name_bytes) + '"';
}

}  // namespace

messages::result<void> export_core::receive(const messages::SyncSummary& summary, sync_time now) {
  if (phase_ != phase::scanning)
    return compare(summary, now);
  if (early_summary_)
    return messages::failure{messages::errc::bad_request, "the peer sent its summary twice"};
  early_summary_ = summary;
  return {};
}

messages::result<void> export_core::receive(const messages::SyncAck& ack) {
  if (ack.batches() > in_flight_.size())
    return messages::failure{messages::errc::bad_request,
                             "the peer acknowledged changes that were not sent"};
  for (std::uint32_t i = 0; i < ack.batches(); ++i) {
    in_flight_bytes_ -= in_flight_.front().bytes;
    in_flight_.pop_front();
  }
  return {};
}

messages::result<bool> export_core::advance(export_source& source, std::size_t keys,
                                            sync_time now) {
  if (phase_ == phase::scanning) {
    if (scan(source, keys))
      return true;
    phase_ = phase::comparing;
    if (const auto summary = std::exchange(early_summary_, std::nullopt)) {
      if (auto compared = compare(*summary, now); !compared)
        return compared.error();
    }
  }
  if (phase_ == phase::comparing) {
    if (auto request = comparison_.next_request(); !request.parts().empty())
      *messages_.emplace_back().mutable_expand() = std::move(request);
    if (!comparison_.is_over())
      return false;
    phase_ = phase::catching_up;
  }
  return send_changes(source, keys, now);
}

std::optional<sync_time> export_core::oldest_change() const {
  if (phase_ != phase::following)
    return started_;
  auto oldest = queue_.oldest();
  for (const auto& batch : in_flight_)
    oldest = std::min(oldest.value_or(batch.since), batch.since);
  return oldest;
}

// Assumes that the peer holds all that is exported; the comparison corrects that.
bool export_core::scan(export_source& source, std::size_t keys) {
  for (; keys > 0; --keys) {
    auto key = source.next_key(scanned_);
    if (!key)
      return false;
    scanned_ = *std::move(key);
    if (const auto row = read(source, scanned_))
      ledger_.put(scanned_, held_form(*row));
  }
  return true;
}

messages::result<void> export_core::compare(const messages::SyncSummary& summary, sync_time now) {
  const auto listed = comparison_.receive(summary, ledger_.held());
  if (!listed)
    return listed.error();
  if (const auto& listing = *listed)
    adopt(*listing, now);
  return {};
}

void export_core::adopt(const comparison::listing& listed, sync_time now) {
  const auto& held = ledger_.held();
  const auto end = listed.until.empty() ? held.end() : held.lower_bound(listed.until);
  std::string missing_service;
  for (auto at = held.lower_bound(listed.from); at != end;) {
    const auto& key = (at++)->first;
    if (listed.items.contains(key))
      continue;
    if (is_service_key(key))
      missing_service = key;
    if (key == missing_service || service_key_of(key) != missing_service)
      touch(key, now);  // sending a service reads its instances
    ledger_.erase(key);
  }
  for (const auto& [key, item] : listed.items) {
    if (const auto own = held.find(key); own == held.end() || own->second.digest != item.digest) {
      ledger_.put(key, item);
      touch(key, now);
    }
  }
}

bool export_core::send_changes(export_source& source, std::size_t keys, sync_time now) {
  if (in_flight_.size() >= window_batches || in_flight_bytes_ >= window_bytes)
    return false;
  open_batch batch;
  bool is_drained = false;
  for (; keys > 0 && batch.bytes < batch_bytes && !is_drained; --keys) {
    const auto changed = next_to_read(source, now);
    is_drained = !changed;
    if (!changed)
      continue;
    const auto bytes_before = batch.bytes;
    if (const auto service = service_key_of(changed->key);
        service != changed->key && !ledger_.held().contains(service))
      update(source, {std::string(service), changed->since}, batch);
    update(source, *changed, batch);
    if (batch.bytes != bytes_before)
      batch.since = std::min(batch.since, changed->since);
  }
  send(std::move(batch), is_drained, now);
  return !is_drained;
}

std::optional<key_queue::entry> export_core::next_to_read(export_source& source, sync_time now) {
  auto next = queue_.pop([&](std::string_view after) {
    auto key = source.next_key(after);
    keep_smaller(key, ledger_.next_key(after));
    return key;
  });
  if (next)
    return next;
  if (auto key = ledger_.next_with_room())
    return key_queue::entry{*std::move(key), now};
  return std::nullopt;
}

// Unset if it is not exported, or if the peer would refuse it.
std::optional<messages::ImportedInstance> export_core::read(export_source& source,
                                                            const std::string& key) {
  ledger_.release(key);
  const bool is_service = is_service_key(key);
  if (!is_service && !ledger_.held().contains(service_key_of(key)))
    return std::nullopt;
  auto row = source.find(key);
  if (!row)
    return std::nullopt;
  row->set_digest(is_service ? service_digest(row->service()) : instance_digest(*row));
  std::string why;
  if (!is_service)
    why = import_refusal(*row, source.trust_domain());
  else if (!is_exportable_name(row->service()))
    why = "its name is invalid";
  if (why.empty())
    return row;
  ledger_.withhold(key, describe_item(*row) + ": " + why, std::nullopt);
  return std::nullopt;
}

void export_core::update(export_source& source, const key_queue::entry& changed,
                         open_batch& batch) {
  const auto& key = changed.key;
  auto row = read(source, key);
  if (!row)
    return remove(key, batch);
  const auto item = held_form(*row);
  if (const auto held = ledger_.held().find(key);
      held != ledger_.held().end() && held->second.digest == item.digest)
    return;
  if (const auto limit = ledger_.exceeded_limit(key, item.bytes); !limit.empty()) {
    ledger_.withhold(key, describe_item(*row) + ": " + limit, item.bytes);
    return remove(key, batch);  // rather than leave its old health there
  }
  ledger_.put(key, item);
  batch.bytes += key.size() + item.bytes;
  if (row->has_instance()) {
    *batch.message.mutable_changes()->add_changed() = *std::move(row);
    return;
  }
  batch.message.mutable_changes()->add_added_services(row->service());
  if (!changed.is_from_range)  // or its instances come next anyway
    touch_range(key, changed.since);
}

void export_core::remove(const std::string& key, open_batch& batch) {
  if (is_service_key(key))
    ledger_.erase_instances(key);
  if (!ledger_.erase(key))
    return;
  batch.bytes += key.size();
  auto names = split_key(key);
  if (is_service_key(key))
    batch.message.mutable_changes()->add_removed_services(names.service());
  else
    *batch.message.mutable_changes()->add_removed() = std::move(names);
}

void export_core::send(open_batch batch, bool is_drained, sync_time now) {
  if (is_drained && phase_ == phase::catching_up) {
    phase_ = phase::following;
    batch.message.set_caught_up(true);
    batch.since = started_;
  }
  if (auto omissions = is_drained ? ledger_.omissions() : omissions_; omissions != omissions_) {
    omissions_ = std::move(omissions);
    batch.message.set_omissions(omissions_);
  }
  const auto bytes = batch.message.ByteSizeLong();
  if (bytes == 0)
    return;
  in_flight_.push_back({bytes, std::min(batch.since, now)});
  in_flight_bytes_ += bytes;
  *messages_.emplace_back().mutable_batch() = std::move(batch.message);
}

}  // namespace troupe::actors::peering
