// The local mesh gateways, and how many mesh instances of each service are healthy. The catalog has
// no index for either, and a scan for each change would cost as much as the service is large.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "actors/peering/sync/key_queue.hpp"
#include "messages/catalog/catalog.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::peering {

// Instances that serve together. Names are folded.
struct mesh_group {
  bool is_terminating_gateway = false;  // or the sidecars and native instances of a service
  std::string name;

  auto operator<=>(const mesh_group&) const = default;
};

struct mesh_changes {
  std::set<mesh_group> groups;     // gained their first or lost their last (healthy) instance
  std::set<std::string> gateways;  // keys of mesh_index::gateways()
};

class mesh_index {
 public:
  // Only shared fields, with the WAN address, and one check that has the worst status.
  using gateway_map = std::map<std::string, messages::CheckServiceNode, std::less<>>;

  void touch(const messages::CheckServiceNode& changed);
  void touch_all() { queue_.add_range({}, {}); }

  // Reads at most `keys` instances.
  mesh_changes advance(const storage::transaction& txn, std::size_t keys);
  bool is_current() const { return queue_.empty(); }

  bool has_instances(const mesh_group& group) const { return counts_.contains(group); }
  bool has_healthy_instances(const mesh_group& group) const;
  // By their keys in service_table.
  const gateway_map& gateways() const { return gateways_; }

 private:
  struct member {
    mesh_group group;
    bool is_healthy = false;
  };
  struct count {
    int all = 0;
    int healthy = 0;
  };

  void update_gateway(const std::string& key, std::optional<messages::CheckServiceNode> gateway,
                      mesh_changes& changes);
  void update_member(const std::string& key, std::optional<member> now, mesh_changes& changes);
  void tally(const member& one, int by, mesh_changes& changes);

  key_queue queue_;
  gateway_map gateways_;
  std::map<std::string, member, std::less<>> members_;
  std::map<mesh_group, count> counts_;
};

// The first key of a table under `prefix` that is greater than `after`.
template <class Table>
std::optional<std::string> stored_key_after(const storage::transaction& txn,
                                            std::string_view prefix, std::string_view after) {
  auto rows = txn.scan<Table>(prefix);
  rows.skip_to(after);
  while (rows.next()) {
    if (rows.key() > after)
      return std::string(rows.key());
  }
  return std::nullopt;
}

}  // namespace troupe::actors::peering
