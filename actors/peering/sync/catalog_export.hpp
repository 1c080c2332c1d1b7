// What the local state exports to one peer, and which items a change of the state may affect.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/peering/sync/export_core.hpp"
#include "actors/peering/sync/mesh_route.hpp"

namespace troupe::actors::peering {

// A ChangeSet, decoded once for all sessions.
struct catalog_changes {
  std::vector<std::string> instances;  // item keys
  std::vector<std::string> services;   // keys of those that changed without telling the instances
  std::vector<std::string> chains;     // service keys of routers, splitters and resolvers
  bool mesh_config = false;
  bool everything = false;
};

class catalog_export final : public export_source {
 public:
  // `core` and `mesh` outlive it.
  catalog_export(export_core& core, const mesh_index& mesh, std::string peer,
                 std::string datacenter)
      : core_(&core), mesh_(&mesh), peer_(std::move(peer)), datacenter_(std::move(datacenter)) {}

  void changed(const catalog_changes& changes, sync_time now);
  void changed(const mesh_changes& changes, sync_time now);

  // Lets the core read from `txn`.
  messages::result<bool> advance(const storage::read_transaction& txn, std::size_t keys,
                                 sync_time now);

  std::optional<messages::ImportedInstance> find(std::string_view key) override;
  std::optional<std::string> next_key(std::string_view after) override;
  const std::string& trust_domain() const override { return trust_domain_; }

 private:
  // The service that was read last in this transaction.
  struct current_service {
    std::string key;
    std::optional<std::string> name;  // unset: it is not exported
    std::optional<mesh_route> route;  // on demand
  };

  void read_exports(sync_time now);
  void read_mesh_config(sync_time now);
  bool may_export(std::string_view service) const {
    return has_wildcard_ || named_.contains(service);
  }
  void touch_service(std::string_view service, sync_time now);
  void touch_proxies(std::string_view service, sync_time now);

  const std::optional<std::string>& select(std::string_view service);
  std::optional<std::string> exported_name(std::string_view service) const;
  const mesh_route& route();
  std::optional<messages::CheckServiceNode> find_proxy(const std::string& name,
                                                       std::string_view key);
  std::optional<std::string> next_proxy_key(std::string_view after) const;
  std::optional<std::string> next_service_key(std::string_view service) const;

  export_core* core_;
  const mesh_index* mesh_;
  std::string peer_;
  std::string datacenter_;
  std::string trust_domain_;

  std::optional<std::uint64_t> config_index_;
  bool is_mesh_config_stale_ = true;
  bool has_wildcard_ = false;
  std::map<std::string, std::string, std::less<>> named_;  // service key to spelling
  // The keys of the services whose mesh route depends on a group, or on a service's key.
  std::map<mesh_group, std::set<std::string>> group_users_;
  std::map<std::string, std::set<std::string>, std::less<>> plain_users_;

  const storage::read_transaction* txn_ = nullptr;  // during advance()
  sync_time now_;
  current_service current_;
};

}  // namespace troupe::actors::peering
