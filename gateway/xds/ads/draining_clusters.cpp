#include "gateway/xds/ads/draining_clusters.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "messages/envoy/listener.pb.h"
#include "messages/limit_reached.hpp"

namespace troupe::gateway::xds {

namespace {

envoy::config::listener::v3::Listener parsed_listener(const std::string& bytes) {
  envoy::config::listener::v3::Listener listener;
  if (!listener.ParseFromString(bytes))
    listener.Clear();
  return listener;
}

resource_ptr find_stored(const resource_store& store, resource_type type, const std::string& name) {
  const auto& all = store.of(type);
  const auto found = std::ranges::find(all, name, &stored_resource::name);
  return found == all.end() ? nullptr : *found;
}

// The bytes that name the clusters of replaced HTTP listeners. A TCP connection needs its cluster
// only when it opens, and a listener without a successor is meant to stop serving.
std::string draining_routes(const resource_store& previous, const resource_set& next) {
  const auto& successors = next.of(resource_type::listener);
  std::set<std::string> addresses;
  for (const auto& [name, each] : successors)
    addresses.insert(serialized(parsed_listener(each.bytes).address()));
  std::string bytes;
  for (const auto& old : previous.of(resource_type::listener)) {
    const auto same = successors.find(old->name);
    if (same != successors.end() && same->second.bytes == old->bytes)
      continue;
    auto listener = parsed_listener(old->bytes);
    if (same == successors.end() && !addresses.contains(serialized(listener.address())))
      continue;
    *listener.add_filter_chains() = listener.default_filter_chain();
    for (const auto& chain : listener.filter_chains()) {
      for (const auto& filter : chain.filters()) {
        if (filter.typed_config().type_url().ends_with(".HttpConnectionManager"))
          bytes += filter.typed_config().value();
      }
    }
    for (const auto& name : old->children) {
      const auto routes = find_stored(previous, resource_type::route, name);
      if (routes && !next.has(resource_type::route, name))
        bytes += routes->bytes;
    }
  }
  return bytes;
}

// The same for Envoy extensions, such as ext-authz.
std::string removed_extensions(const resource_store& previous, const resource_set& next) {
  std::string bytes;
  for (const auto& filter : previous.of(resource_type::extension)) {
    if (filter->name.starts_with(envoy_extension_prefix) &&
        !next.has(resource_type::extension, filter->name))
      bytes += filter->bytes;
  }
  return bytes;
}

}  // namespace

// A custom listener may name a cluster in any field, so its bytes are searched. A false match only
// delays a removal.
void draining_clusters::keep_orphans(const resource_store& previous, const resource_set& next,
                                     time_point now, bool is_gateway) {
  std::vector<resource_ptr> gone;
  for (const auto& each : previous.of(resource_type::cluster)) {
    if (!next.has(resource_type::cluster, each->name) &&
        std::ranges::find(kept_, each, &kept_cluster::cluster) == kept_.end())
      gone.push_back(each);
  }
  if (gone.empty())
    return;
  auto users = removed_extensions(previous, next);
  // What a gateway no longer offers must be unreachable at once.
  if (!is_gateway)
    users += draining_routes(previous, next);
  const auto is_used = [&users](const resource_ptr& each) {
    return users.find(each->name) != std::string::npos;
  };
  // A failover cluster names its members.
  for (const auto& each : gone) {
    if (is_used(each))
      users += each->bytes;
  }
  for (const auto& each : gone) {
    if (!is_used(each))
      continue;
    const auto& children = each->children;
    kept_.push_back(
        {each,
         children.empty() ? nullptr : find_stored(previous, resource_type::endpoints, children[0]),
         now + drain_time});
  }
}

void draining_clusters::carry_over(const resource_store& previous, resource_set& next,
                                   time_point now, bool is_gateway) {
  std::erase_if(kept_, [&next](const kept_cluster& each) {
    return next.has(resource_type::cluster, each.cluster->name);
  });
  keep_orphans(previous, next, now, is_gateway);
  while (kept_.size() > draining_clusters_max) {
    messages::limit_reached<"draining_clusters_max">();
    kept_.pop_front();
  }
  for (auto& each : kept_) {
    next.of(resource_type::cluster)
        .emplace(each.cluster->name, resource{each.cluster->bytes, each.cluster->children});
    // A current cluster has taken them over.
    if (each.endpoints && next.has(resource_type::endpoints, each.endpoints->name))
      each.endpoints = nullptr;
  }
  add_endpoints(next.of(resource_type::endpoints));
}

void draining_clusters::add_endpoints(resource_set::by_name& to) const {
  for (const auto& each : kept_) {
    if (each.endpoints)
      to.emplace(each.endpoints->name, resource{each.endpoints->bytes, {}});
  }
}

void draining_clusters::remove_expired(resource_set& from, time_point now) {
  for (; has_expired(now); kept_.pop_front()) {
    from.of(resource_type::cluster).erase(kept_.front().cluster->name);
    if (const auto& endpoints = kept_.front().endpoints)
      from.of(resource_type::endpoints).erase(endpoints->name);
  }
}

}  // namespace troupe::gateway::xds
