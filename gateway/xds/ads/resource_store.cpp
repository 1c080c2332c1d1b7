#include "gateway/xds/ads/resource_store.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "actors/rpc/results/digest.hpp"

namespace troupe::gateway::xds {

namespace {

struct type_names {
  std::string_view name;
  std::string_view url;
};

constexpr std::array<type_names, resource_types> names_by_type{{
    {"secret", "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret"},
    {"cluster", "type.googleapis.com/envoy.config.cluster.v3.Cluster"},
    {"endpoints", "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment"},
    {"extension", "type.googleapis.com/envoy.config.core.v3.TypedExtensionConfig"},
    {"listener", "type.googleapis.com/envoy.config.listener.v3.Listener"},
    {"route", "type.googleapis.com/envoy.config.route.v3.RouteConfiguration"},
}};

}  // namespace

std::string_view name_of(resource_type type) {
  return names_by_type[static_cast<std::size_t>(type)].name;
}

std::string_view type_url_of(resource_type type) {
  return names_by_type[static_cast<std::size_t>(type)].url;
}

std::optional<resource_type> find_resource_type(std::string_view type_url) {
  for (const auto type : all_resource_types) {
    if (type_url_of(type) == type_url)
      return type;
  }
  return std::nullopt;
}

std::string version_of(std::string_view content) {
  constexpr std::size_t digest_bytes = 16;
  constexpr std::string_view digits = "0123456789abcdef";
  std::string version;
  version.reserve(2 * digest_bytes);
  for (const unsigned char byte : actors::sha256_digest_of(content).substr(0, digest_bytes)) {
    version += digits[byte >> 4];
    version += digits[byte & 15];
  }
  return version;
}

resource_ptr resource_pool::share(const std::string& name, resource content) {
  if (by_hash_.size() > swept_above_) {
    std::erase_if(by_hash_, [](const auto& entry) { return entry.second.expired(); });
    swept_above_ = std::max(swept_above_min, 2 * by_hash_.size());
  }
  // After a collision, a resource is merely not shared.
  auto& slot = by_hash_[std::hash<std::string>()(content.bytes)];
  if (auto known = slot.lock(); known && known->bytes == content.bytes && known->name == name &&
                                known->children == content.children &&
                                known->is_placeholder == content.is_placeholder &&
                                known->note == content.note)
    return known;
  auto version = version_of(content.bytes + content.note);
  auto added = std::make_shared<const stored_resource>(stored_resource{
      name, std::move(version), std::move(content.bytes), std::move(content.children),
      content.is_placeholder, std::move(content.note)});
  slot = added;
  return added;
}

resource_store::resource_store(resource_set built, resource_pool& pool)
    : is_partial_(built.is_partial()) {
  for (const auto type : all_resource_types)
    replace(type, std::move(built.of(type)), pool);
}

bool resource_store::replace(resource_type type, resource_set::by_name resources,
                             resource_pool& pool) {
  std::vector<resource_ptr> stored;
  stored.reserve(resources.size());
  for (auto& [name, content] : resources)
    stored.push_back(pool.share(name, std::move(content)));
  all_[static_cast<std::size_t>(type)].swap(stored);
  return stored != of(type);
}

bool resource_store::update(resource_type type, resource_set::by_name resources,
                            resource_pool& pool) {
  if (!std::ranges::all_of(resources, [&](const auto& each) { return has(type, each.first); }))
    return false;
  auto& stored = all_[static_cast<std::size_t>(type)];
  for (auto& [name, content] : resources)
    *std::ranges::lower_bound(stored, name, {}, &stored_resource::name) =
        pool.share(name, std::move(content));
  return true;
}

const stored_resource* resource_store::find(resource_type type, std::string_view name) const {
  const auto at = std::ranges::lower_bound(
      of(type), name, {}, [](const resource_ptr& each) { return std::string_view(each->name); });
  return at != of(type).end() && (*at)->name == name ? at->get() : nullptr;
}

resource_set resource_store::to_set() const {
  resource_set copy;
  copy.set_partial(is_partial_);
  for (const auto type : all_resource_types) {
    for (const auto& each : of(type))
      copy.of(type).emplace(
          each->name, resource{each->bytes, each->children, each->is_placeholder, each->note});
  }
  return copy;
}

}  // namespace troupe::gateway::xds
