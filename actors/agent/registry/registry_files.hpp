// What the registry persists, and in which form; registry_store does the I/O. Without a data
// directory every write succeeds and does nothing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/agent/registry/local_state.hpp"
#include "actors/agent/registry/port_owners.hpp"
#include "actors/agent/registry/registry_store.hpp"

namespace troupe::actors {

class registry_files {
 public:
  using services_by_id = std::map<std::string, messages::NodeService>;
  using removal = messages::result<void> (registry_store::*)(std::string_view id) const;

  // Returns the persisted services. An unreadable file is fatal.
  std::vector<messages::KeptService> load(const std::string& data_dir);
  std::vector<messages::KeptCheck> take_checks() { return std::exchange(kept_checks_, {}); }

  messages::result<void> keep(const local_state& state, const service_plan& plan,
                              const messages::RegisterService& request);
  messages::result<void> keep(const planned_check& planned, const sync_credential& credential);
  messages::result<void> keep_updated(const local_state& state, const std::string& id,
                                      const services_by_id& updated);
  void forget_file(removal remove, const std::string& id);

  void keep_report(const local_state::check_entry& check, std::int64_t unix_now_ns,
                   std::uint64_t tag_fence);
  std::optional<stored_check_state> load_report(const std::string& check_id) const;

  // Services that are persisted as hosted, which the settings now forbid.
  const std::set<std::string>& unhosted() const { return unhosted_; }
  void note_unhosted(std::set<std::string> ids) { unhosted_.merge(ids); }
  void forget_unhosted(const std::string& id) { unhosted_.erase(id); }

  port_owners::queue_map port_queues() const;
  std::map<std::string, int> sidecar_ports() const;
  void keep_port_queues(const port_owners::queue_map& queues);
  void keep_sidecar_ports(const std::map<std::string, int>& ports);
  void retry_unsaved_ports();

 private:
  // With the `hosted` that was removed when the service was restored.
  messages::ServiceDefinition kept_definition(messages::NodeService service,
                                              const std::string& token) const;
  void keep_ports(messages::KeptPorts kept);
  void save_ports();

  std::optional<registry_store> store_;
  std::vector<messages::KeptCheck> kept_checks_;  // until the configuration is known
  std::set<std::string> unhosted_;
  messages::KeptPorts kept_ports_;
  bool ports_are_unsaved_ = false;
};

}  // namespace troupe::actors
