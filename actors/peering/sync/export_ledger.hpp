// What the peer holds once it has committed all that was sent, and what is withheld from it. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/peering/sync/item_key.hpp"
#include "messages/peering/limits.hpp"

namespace troupe::actors::peering {

struct import_capacity {
  std::size_t services = messages::peering::imported_services_max;
  std::size_t instances = messages::peering::imported_instances_max;
  std::size_t bytes = messages::peering::imported_bytes_max;
};

class export_ledger {
 public:
  explicit export_ledger(import_capacity capacity) : capacity_(capacity) {}

  const held_items& held() const { return held_; }
  std::vector<std::string> service_keys() const;
  // Held or withheld.
  std::optional<std::string> next_key(std::string_view after) const;

  void put(const std::string& key, held_item item);
  // False if it was not held.
  bool erase(std::string_view key);
  // Forgets the held and the withheld instances of a service.
  void erase_instances(const std::string& service);

  // The limit that putting it would exceed; empty: none.
  std::string exceeded_limit(const std::string& key, std::size_t bytes) const;

  // `needs_bytes` is set if only a limit keeps it back.
  void withhold(const std::string& key, std::string reason, std::optional<std::size_t> needs_bytes);
  void release(std::string_view key);
  // A withheld item for which there is room now.
  std::optional<std::string> next_with_room() const;
  std::size_t withheld_count() const { return withheld_.size(); }
  // For operators; empty if nothing is withheld.
  std::string omissions() const;

 private:
  struct withheld_item {
    std::string reason;
    std::size_t bytes = 0;
  };

  import_capacity capacity_;
  held_items held_;
  std::size_t services_ = 0;
  std::size_t bytes_ = 0;
  std::map<std::string, withheld_item, std::less<>> withheld_;
  std::array<std::set<std::string>, 2> waiting_for_room_;  // services; instances
};

}  // namespace troupe::actors::peering
