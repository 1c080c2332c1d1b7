// What one stream's client should have: bytes and version by type and name. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "gateway/xds/resources/resource_set.hpp"

namespace troupe::gateway::xds {

inline constexpr std::array<resource_type, resource_types> all_resource_types{
    resource_type::secret,    resource_type::cluster,  resource_type::endpoints,
    resource_type::extension, resource_type::listener, resource_type::route};

// "cluster", "listener", ...
std::string_view name_of(resource_type type);
std::string_view type_url_of(resource_type type);
std::optional<resource_type> find_resource_type(std::string_view type_url);

// A hash, so that every agent gives equal content the same version.
std::string version_of(std::string_view content);

struct stored_resource {
  std::string name;
  std::string version;
  std::string bytes;
  std::vector<std::string> children;
  bool is_placeholder = false;
  std::string note = {};
};
using resource_ptr = std::shared_ptr<const stored_resource>;

// Keeps one copy of a resource, however many streams have it.
class resource_pool {
 public:
  resource_ptr share(const std::string& name, resource content);

 private:
  static constexpr std::size_t swept_above_min = 256;

  std::unordered_map<std::size_t, std::weak_ptr<const stored_resource>> by_hash_;
  std::size_t swept_above_ = swept_above_min;
};

class resource_store {
 public:
  resource_store() = default;
  resource_store(resource_set built, resource_pool& pool);

  // False: they are the same as before.
  bool replace(resource_type type, resource_set::by_name resources, resource_pool& pool);
  // Replaces only these. False, and no change: one of them is not in the store.
  bool update(resource_type type, resource_set::by_name resources, resource_pool& pool);

  // Sorted by name.
  const std::vector<resource_ptr>& of(resource_type type) const {
    return all_[static_cast<std::size_t>(type)];
  }
  const stored_resource* find(resource_type type, std::string_view name) const;
  bool has(resource_type type, std::string_view name) const { return find(type, name) != nullptr; }
  bool is_partial() const { return is_partial_; }
  resource_set to_set() const;

 private:
  std::array<std::vector<resource_ptr>, resource_types> all_;
  bool is_partial_ = false;
};

}  // namespace troupe::gateway::xds
