#include "deploy/agent/kubernetes_sync/sync_core.hpp"

#include <utility>

#include <google/protobuf/util/message_differencer.h>

#include "messages/limits/txn.hpp"

namespace troupe::agent::kubernetes_sync {

namespace {

constexpr std::string_view id_prefix = "k8s:";

std::string instance_id(const std::string& service, const std::string& address) {
  return std::string(id_prefix) + service + ":" + address;
}

// Empty: the instance is not ours.
std::string service_of_id(const std::string& id) {
  const auto name = id.starts_with(id_prefix) ? id.find(':', id_prefix.size()) : std::string::npos;
  const auto end = name == std::string::npos ? name : id.find(':', name + 1);
  return end == std::string::npos ? "" : id.substr(id_prefix.size(), end - id_prefix.size());
}

bool is_same_instance(const synced_instance& a, const synced_instance& b) {
  return a.status == b.status &&
         google::protobuf::util::MessageDifferencer::Equivalent(a.service, b.service);
}

}  // namespace

void sync_core::enqueue_change(const std::string& key) {
  pending_.keys.insert(key);
  if (has_catalog_)
    watched_.keys.insert(key);
}

sync_core::service_state& sync_core::mark_all_dirty(const std::string& key) {
  auto& state = services_[key];
  for (const auto& each : state.slices_of)
    state.dirty.insert(each.first);
  for (const auto& each : state.stored)
    state.dirty.insert(each.first);
  pending_.keys.insert(key);
  return state;
}

void sync_core::set_service(const std::string& key, std::optional<service_template> wanted) {
  auto& state = mark_all_dirty(key);
  enqueue_change(key);
  state.wanted = std::move(wanted);
  state.is_frozen = false;
}

void sync_core::set_invalid_service(const std::string& key) {
  auto& state = mark_all_dirty(key);
  state.wanted.reset();
  state.is_frozen = true;
}

void sync_core::set_slice(const std::string& key, endpoint_slice slice) {
  const auto each_difference = [&](const endpoint_slice& in, const endpoint_slice& other,
                                   bool is_added) {
    for (const auto& [address, endpoint] : in.endpoints) {
      const auto same = other.endpoints.find(address);
      if (in.service == other.service && same != other.endpoints.end() && same->second == endpoint)
        continue;
      const auto id = instance_id(in.service, address);
      auto& state = services_[in.service];
      auto& slices = state.slices_of[id];
      if (is_added)
        slices.insert(key);
      else
        slices.erase(key);
      if (slices.empty())
        state.slices_of.erase(id);
      state.dirty.insert(id);
      enqueue_change(in.service);
    }
  };
  auto& known = slices_[key];
  each_difference(known, slice, false);
  each_difference(slice, known, true);
  known = std::move(slice);
  if (known.endpoints.empty())
    slices_.erase(key);
}

void sync_core::set_catalog(std::vector<synced_instance> instances) {
  has_catalog_ = true;
  for (auto& each : services_)
    each.second.stored.clear();
  for (auto& each : instances) {
    const auto id = each.service.id();
    if (const auto key = service_of_id(id); !key.empty())
      services_[key].stored[id] = std::move(each);
  }
  for (auto& [key, state] : services_) {
    mark_all_dirty(key);
    if (state.wanted)
      state.is_frozen = false;
  }
}

std::optional<synced_instance> sync_core::desired(const std::string& key,
                                                  const std::string& id) const {
  const auto& state = services_.at(key);
  const auto slices = state.slices_of.find(id);
  const bool is_wanted = state.is_frozen ? state.stored.contains(id) : state.wanted.has_value();
  if (!is_wanted || slices == state.slices_of.end())
    return std::nullopt;
  const auto address = id.substr(instance_id(key, "").size());
  const auto* port =
      state.is_frozen || !state.wanted->port_name ? nullptr : &*state.wanted->port_name;
  const slice_endpoint* best = nullptr;
  for (const auto& slice : slices->second) {
    const auto& each = slices_.at(slice).endpoints.at(address);
    if ((port == nullptr || each.ports.contains(*port)) && (best == nullptr || !best->is_ready))
      best = &each;
  }
  if (best == nullptr)
    return std::nullopt;
  const auto* status = best->is_ready ? "passing" : "critical";
  if (state.is_frozen)
    return synced_instance{state.stored.at(id).service, status};
  auto service = state.wanted->shared;
  service.set_id(id);
  service.set_address(address);
  if (port != nullptr)
    service.set_port(best->ports.at(*port));
  for (const auto& [name, value] : best->meta)
    (*service.mutable_meta())[name] = value;
  return synced_instance{std::move(service), status};
}

write_batch sync_core::take_dirty(const std::string& key) {
  // One operation is the fence, and an instance takes two.
  constexpr std::size_t instances_max = (messages::limits::txn_operations_max - 1) / 2;
  // With one more instance, and every byte escaped in JSON, this still fits a transaction.
  constexpr std::size_t bytes_max = std::size_t{32} << 10;
  auto& state = services_.at(key);
  write_batch batch{key};
  std::size_t bytes = 0;
  while (!state.dirty.empty() && bytes < bytes_max &&
         batch.written.size() + batch.removed.size() < instances_max) {
    const auto id = std::move(state.dirty.extract(state.dirty.begin()).value());
    const auto stored = state.stored.find(id);
    const bool is_stored = stored != state.stored.end();
    auto wanted = desired(key, id);
    if (!wanted && is_stored)
      bytes += batch.removed.emplace_back(stored->second).service.ByteSizeLong();
    else if (wanted && !(is_stored && is_same_instance(stored->second, *wanted)))
      bytes += batch.written.emplace_back(*std::move(wanted)).service.ByteSizeLong();
  }
  return batch;
}

std::optional<write_batch> sync_core::next_batch() {
  is_watched_turn_ = !is_watched_turn_;
  while (!pending_.keys.empty()) {
    auto& [keys, key] = is_watched_turn_ && !watched_.keys.empty() ? watched_ : pending_;
    const auto next = keys.upper_bound(key);
    key = next == keys.end() ? *keys.begin() : *next;
    if (auto batch = take_dirty(key); !batch.written.empty() || !batch.removed.empty())
      return batch;
    pending_.keys.erase(key);
    watched_.keys.erase(key);
    if (const auto& state = services_.at(key);
        !state.wanted && !state.is_frozen && state.slices_of.empty() && state.stored.empty())
      services_.erase(key);
  }
  return std::nullopt;
}

void sync_core::committed(const write_batch& batch) {
  auto& stored = services_.at(batch.service).stored;
  for (const auto& each : batch.written)
    stored[each.service.id()] = each;
  for (const auto& each : batch.removed)
    stored.erase(each.service.id());
}

// The stored name may still be allowed. What is refused again waits for set_catalog().
void sync_core::refused(const write_batch& batch) {
  if (const auto& state = services_.at(batch.service); state.wanted && !state.is_frozen)
    mark_all_dirty(batch.service).is_frozen = true;
}

}  // namespace troupe::agent::kubernetes_sync
