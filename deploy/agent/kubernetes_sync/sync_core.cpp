#include "deploy/agent/kubernetes_sync/sync_core.hpp"

#include <utility>

#include <google/protobuf/util/message_differencer.h>

#include "messages/catalog/kubernetes_sync.hpp"
#include "messages/limits/txn.hpp"

namespace troupe::agent::kubernetes_sync {

namespace {

constexpr std::string_view id_prefix = messages::kubernetes_sync::instance_id_prefix;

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
  return a.status == b.status && a.output == b.output &&
         google::protobuf::util::MessageDifferencer::Equivalent(a.service, b.service);
}

// No EndpointSlice has a colon in its name.
std::string external_name_key(const std::string& service) {
  return service + ":external";
}

bool is_ipv6(const std::string& address) {
  return address.find(':') != std::string::npos;
}

synced_instance with_readiness(messages::NodeService service, const slice_endpoint& endpoint) {
  const bool is_ready = endpoint.condition == endpoint_condition::ready;
  const auto subject =
      endpoint.pod.empty() ? "Endpoint " + service.address() : "Pod " + endpoint.pod;
  return {std::move(service), is_ready ? "passing" : "critical",
          subject + (is_ready ? " is ready" : " is not ready")};
}

// DNS takes its A and AAAA records from these.
void tag_addresses(const std::string& other_address, messages::NodeService& to) {
  for (const auto& address : {to.address(), other_address}) {
    auto& tagged = (*to.mutable_tagged_addresses())[is_ipv6(address) ? "lan_ipv6" : "lan_ipv4"];
    tagged.set_address(address);
    tagged.set_port(to.port());
  }
}

// Adds a member to the set at `key`, or removes it, and the set with its last member.
template <class Sets, class Member>
void set_member(Sets& sets, const std::string& key, const Member& member, bool is_member) {
  auto& members = sets[key];
  if (is_member)
    members.insert(member);
  else
    members.erase(member);
  if (members.empty())
    sets.erase(key);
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

void sync_core::set_external_name(const std::string& key, endpoint_slice host) {
  set_slice(external_name_key(key), std::move(host));
}

void sync_core::index_endpoint(const std::string& key, const std::string& slice,
                               const std::string& address, const slice_endpoint& endpoint,
                               bool is_added) {
  auto& state = services_[key];
  const auto id = instance_id(key, address);
  set_member(state.slices_of, id, slice, is_added);
  state.dirty.insert(id);
  enqueue_change(key);
  for (const auto& port : endpoint.ports) {
    auto& count = state.ready_with_port[port.first];
    if (endpoint.condition == endpoint_condition::ready)
      count += is_added ? 1 : -1;
    if (count == 0)
      state.ready_with_port.erase(port.first);
  }
  if (endpoint.pod.empty())
    return;
  for (const auto& other : state.addresses_of_pod[endpoint.pod])
    state.dirty.insert(instance_id(key, other.second));
  set_member(state.addresses_of_pod, endpoint.pod, std::pair(slice, address), is_added);
}

void sync_core::set_slice(const std::string& key, endpoint_slice slice) {
  const auto each_difference = [&](const endpoint_slice& in, const endpoint_slice& other,
                                   bool is_added) {
    for (const auto& [address, endpoint] : in.endpoints) {
      const auto same = other.endpoints.find(address);
      if (in.service != other.service || same == other.endpoints.end() || same->second != endpoint)
        index_endpoint(in.service, key, address, endpoint, is_added);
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
  std::erase_if(outdated_, [&](const auto& id) {
    return !services_.at(service_of_id(id)).stored.contains(id);
  });
}

// Null: there is none, or its pod is terminating.
const slice_endpoint* sync_core::best_endpoint(const std::string& key,
                                               const std::string& id) const {
  const auto& state = services_.at(key);
  const auto slices = state.slices_of.find(id);
  if (slices == state.slices_of.end())
    return nullptr;
  const auto rank = [&](const slice_endpoint& each) {
    const bool has_port = state.wanted && each.ports.contains(state.wanted->port_name.value_or(""));
    return std::pair(has_port, each.condition);
  };
  // Kubernetes leaves the slices of a Service that becomes an ExternalName.
  const auto external = external_name_key(key);
  const slice_endpoint* best = nullptr;
  for (const auto& slice : slices->second) {
    const auto& each = slices_.at(slice).endpoints.at(id.substr(instance_id(key, "").size()));
    if (each.condition != endpoint_condition::terminating &&
        (slice == external || !slices_.contains(external)) &&
        (best == nullptr || rank(*best) < rank(each)))
      best = &each;
  }
  return best;
}

// Empty: its pod is not dual-stack.
std::string sync_core::other_family_address(const service_state& state, const std::string& address,
                                            const slice_endpoint& endpoint) {
  if (endpoint.pod.empty())
    return {};
  for (const auto& other : state.addresses_of_pod.at(endpoint.pod)) {
    if (is_ipv6(other.second) != is_ipv6(address))
      return other.second;
  }
  return {};
}

// Unset: the endpoint does not serve the Service's port.
std::optional<std::int32_t> sync_core::port_of(const std::string& key, const std::string& id,
                                               const slice_endpoint& endpoint, time_point now) {
  const auto& state = services_.at(key);
  if (!state.wanted)
    return std::nullopt;
  const auto& name = state.wanted->port_name;
  if (!name || endpoint.ports.contains(*name)) {
    port_graces_.erase({key, id});
    return name ? endpoint.ports.at(*name) : state.wanted->shared.port();
  }
  if (!state.stored.contains(id))
    return std::nullopt;
  auto& end = port_graces_.try_emplace({key, id}, now + port_change_grace).first->second;
  if (!state.ready_with_port.contains(*name))
    end = now + port_change_grace;
  return now < end ? std::optional(state.stored.at(id).service.port()) : std::nullopt;
}

std::optional<synced_instance> sync_core::desired(const std::string& key, const std::string& id,
                                                  time_point now) {
  const auto& state = services_.at(key);
  const auto* endpoint = best_endpoint(key, id);
  if (endpoint != nullptr && state.is_frozen && state.stored.contains(id))
    return with_readiness(state.stored.at(id).service, *endpoint);
  if (endpoint == nullptr || state.is_frozen || !state.wanted)
    return std::nullopt;
  auto service = state.wanted->shared;
  service.set_id(id);
  service.set_address(id.substr(instance_id(key, "").size()));
  const auto other_address = other_family_address(state, service.address(), *endpoint);
  if (!other_address.empty() && is_ipv6(other_address) == state.wanted->prefers_ipv6)
    return std::nullopt;
  const auto port = port_of(key, id, *endpoint, now);
  if (!port)
    return std::nullopt;
  service.set_port(*port);
  add_origin(*endpoint, service);
  if (!other_address.empty())
    tag_addresses(other_address, service);
  return with_readiness(std::move(service), *endpoint);
}

void sync_core::expire_port_graces(time_point now) {
  std::erase_if(port_graces_, [&](const auto& grace) {
    const auto& [key, id] = grace.first;
    const auto state = services_.find(key);
    if (state == services_.end() || !state->second.stored.contains(id) || state->second.is_frozen)
      return true;
    if (now >= grace.second) {
      state->second.dirty.insert(id);
      pending_.keys.insert(key);
    }
    return false;
  });
}

write_batch sync_core::take_dirty(const std::string& key, time_point now) {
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
    auto wanted = desired(key, id, now);
    if (!wanted && is_stored)
      bytes += batch.removed.emplace_back(stored->second).service.ByteSizeLong();
    else if (wanted && !(is_stored && is_same_instance(stored->second, *wanted)))
      bytes += batch.written.emplace_back(*std::move(wanted)).service.ByteSizeLong();
    else
      outdated_.erase(id);
  }
  return batch;
}

std::optional<write_batch> sync_core::next_batch(time_point now) {
  expire_port_graces(now);
  is_watched_turn_ = !is_watched_turn_;
  while (!pending_.keys.empty()) {
    auto& [keys, key] = is_watched_turn_ && !watched_.keys.empty() ? watched_ : pending_;
    const auto next = keys.upper_bound(key);
    key = next == keys.end() ? *keys.begin() : *next;
    if (auto batch = take_dirty(key, now); !batch.written.empty() || !batch.removed.empty())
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
  for (const auto& each : batch.written) {
    stored[each.service.id()] = each;
    outdated_.erase(each.service.id());
  }
  for (const auto& each : batch.removed) {
    stored.erase(each.service.id());
    outdated_.erase(each.service.id());
  }
}

// The stored name may still be allowed. What is refused again waits for set_catalog().
void sync_core::refused(const write_batch& batch) {
  if (const auto& state = services_.at(batch.service); state.wanted && !state.is_frozen) {
    mark_all_dirty(batch.service).is_frozen = true;
    return;
  }
  for (const auto* instances : {&batch.written, &batch.removed}) {
    for (const auto& each : *instances)
      outdated_.insert(each.service.id());
  }
}

}  // namespace troupe::agent::kubernetes_sync
