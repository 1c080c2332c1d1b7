#include "gateway/xds/ads/chain_generations.hpp"

#include <algorithm>
#include <set>

#include "gateway/xds/resources/dead_instances.hpp"
#include "gateway/xds/resources/listeners.hpp"
#include "messages/envoy/tcp_proxy.pb.h"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

auto admission_test(const m::AdmittedServices& services) {
  std::set<std::string> denied;
  for (const auto& name : services.denied())
    denied.insert(m::folded(name));
  return [allowed = std::set(services.allowed().begin(), services.allowed().end()),
          denied = std::move(denied), others = services.others()](const std::string& name) {
    return allowed.contains(name) || (others && !denied.contains(m::folded(name)));
  };
}

bool loses_service(const m::AdmittedServices& before, const m::AdmittedServices& after) {
  const auto was_admitted = admission_test(before);
  const auto is_admitted = admission_test(after);
  const auto is_lost = [&](const auto& name) { return was_admitted(name) && !is_admitted(name); };
  return (before.others() && !after.others()) || std::ranges::any_of(before.allowed(), is_lost) ||
         std::ranges::any_of(after.denied(), is_lost);
}

bool loses_caller(const m::AdmittedCallers& before, const m::AdmittedCallers& after) {
  return std::ranges::any_of(before.domains(), [&domains = after.domains()](const auto& domain) {
    const auto found = domains.find(domain.first);
    return loses_service(domain.second,
                         found == domains.end() ? m::AdmittedServices() : found->second);
  });
}

void for_each_chain_of(listener_v3::Listener& listener, const auto& change) {
  std::ranges::for_each(*listener.mutable_filter_chains(), change);
  if (listener.has_default_filter_chain())
    change(*listener.mutable_default_filter_chain());
}

// Empty: the chain enforces no intentions.
std::string intention_filter_of(const listener_v3::FilterChain& chain,
                                const resource_set::callers_by_filter& admitted) {
  for (const auto& filter : chain.filters()) {
    if (admitted.contains(filter.name()))
      return filter.name();
    http_manager manager;
    if (!filter.typed_config().UnpackTo(&manager))
      continue;
    for (const auto& each : manager.http_filters()) {
      if (admitted.contains(each.name()))
        return each.name();
    }
  }
  return {};
}

std::string without_retries(const std::string& bytes) {
  listener_v3::Listener listener;
  if (!listener.ParseFromString(bytes))
    return bytes;
  for_each_chain_of(listener, [](listener_v3::FilterChain& chain) {
    for (auto& filter : *chain.mutable_filters()) {
      if (http_manager manager;
          filter.typed_config().UnpackTo(&manager) && remove_undelivered_mark(manager))
        pack(manager, *filter.mutable_typed_config());
      envoy::extensions::filters::network::tcp_proxy::v3::TcpProxy proxy;
      if (!filter.typed_config().UnpackTo(&proxy))
        continue;
      proxy.clear_max_connect_attempts();
      pack(proxy, *filter.mutable_typed_config());
    }
  });
  return serialized(listener);
}

}  // namespace

bool chain_generations::on_request(const discovery_request& request) {
  if (request.type == resource_type::listener && !std::exchange(has_listener_request_, true)) {
    // Concatenated messages parse as their union.
    had_notes_ = !request.notes.empty() && known_.ParseFromString(request.notes);
    stamped_ = known_;
    inherited_listeners_.insert(request.initial_versions.begin(), request.initial_versions.end());
    return true;
  }
  if (request.type != resource_type::extension || std::exchange(has_filter_request_, true))
    return false;
  inherited_filters_.insert(request.initial_versions.begin(), request.initial_versions.end());
  return !inherited_filters_.empty();
}

void chain_generations::stamp(resource_set& resources) {
  if (!has_listener_request_)
    return;
  stamped_.Clear();
  for (auto& [name, listener] : resources.of(resource_type::listener))
    stamp_listener(name, listener, resources);
  std::erase_if(inherited_filters_,
                [this](const auto& each) { return admitted_.contains(each.first); });
}

// An upgrade of the agent must not close connections, so the new settings wait for a new Envoy.
bool chain_generations::keep_old_form(const std::string& name, resource& listener) {
  const bool is_old = std::ranges::count(known_.old_listeners(), name) > 0;
  const auto inherited = inherited_listeners_.find(name);
  if (!is_old && inherited == inherited_listeners_.end())
    return false;
  auto bytes = without_retries(listener.bytes);
  if (!is_old && (bytes == listener.bytes || version_of(bytes) != inherited->second))
    return false;
  if (!is_old)
    known_.add_old_listeners(name);
  listener.bytes = std::move(bytes);
  return true;
}

void chain_generations::stamp_listener(const std::string& name, resource& listener,
                                       const resource_set& resources) {
  m::AdmissionRecord record;
  if (keep_old_form(name, listener))
    record.add_old_listeners(name);
  listener_v3::Listener parsed;
  if (!parsed.ParseFromString(listener.bytes))
    return;
  for_each_chain_of(parsed, [&](listener_v3::FilterChain& chain) {
    const auto filter =
        chain.has_transport_socket() ? intention_filter_of(chain, admitted_) : std::string();
    if (filter.empty())
      return;
    const auto key = name + "/" + filter;
    auto& filters = *record.mutable_filters();
    if (!filters.contains(key))
      filters[key] = advance(key, filter, resources);
    if (const auto generation = filters[key].generation(); generation > 0) {
      auto& own = (*chain.mutable_metadata()->mutable_filter_metadata())["troupe"];
      (*own.mutable_fields())["generation"].set_number_value(generation);
    }
  });
  if (!record.filters().empty())
    listener.bytes = serialized(parsed);
  listener.note = serialized(record);
  stamped_.MergeFrom(record);
}

const m::AdmittedCallers& chain_generations::advance(const std::string& key,
                                                     const std::string& filter,
                                                     const resource_set& resources) {
  auto& known = (*known_.mutable_filters())[key];
  const auto& current = admitted_.at(filter);
  const auto inherited = inherited_filters_.find(filter);
  const bool may_have_lost =
      !had_notes_ && inherited != inherited_filters_.end() &&
      inherited->second != version_of(resources.of(resource_type::extension).at(filter).bytes);
  if (may_have_lost || loses_caller(known, current))
    known.set_generation(known.generation() + 1);
  *known.mutable_domains() = current.domains();
  return known;
}

}  // namespace troupe::gateway::xds
