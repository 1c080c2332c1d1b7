// An item is an exported service or one of its instances. Its key is that of the catalog's index
// by name, so a service sorts directly before its instances and is their prefix.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "messages/peering/peering.pb.h"

namespace troupe::actors::peering {

std::string service_key(std::string_view service);
std::string instance_key(std::string_view service, std::string_view node, std::string_view id);

// The prefix of `key` that is its service's key; empty if there is none.
std::string_view service_key_of(std::string_view key);
inline bool is_service_key(std::string_view key) {
  return service_key_of(key).size() == key.size();
}

// Its names, in lower case. A service has neither node nor ID.
messages::ImportedInstanceKey split_key(std::string_view key);

// Whether an importer could hold an item with this key.
bool is_valid_key(std::string_view key);

struct held_item {
  std::uint64_t digest = 0;
  std::size_t bytes = 0;  // 0 for a service
};
using held_items = std::map<std::string, held_item, std::less<>>;

// The first key of a sorted map that is greater than `after`.
template <class Map>
std::optional<std::string> key_after(const Map& map, std::string_view after) {
  const auto found = map.upper_bound(after);
  return found == map.end() ? std::nullopt : std::optional(found->first);
}

inline void keep_smaller(std::optional<std::string>& smallest, std::optional<std::string> other) {
  if (other && (!smallest || *other < *smallest))
    smallest = std::move(other);
}

}  // namespace troupe::actors::peering
