// This node's services and checks as they are now, and which of them the catalog has not got yet.
// Pure: time and randomness are passed in. It never validates (service_validation), never talks to
// the catalog (catalog_diff makes the commands) and keeps no files (registry_store).
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/agent/registry/service_validation.hpp"
#include "actors/agent/registry/sync_credential.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/catalog/catalog.pb.h"

namespace troupe::messages {
class ServiceConfigEntries;  // NOLINT(readability-identifier-naming)
}  // namespace troupe::messages

namespace troupe::actors {

struct local_state_options {
  std::string datacenter;
  std::chrono::nanoseconds check_update_interval{};  // 0: every change of an output is news
  bool discard_check_output = false;
  port_range sidecar_ports = {};
  std::function<void()> on_service_change = [] {};  // added, changed or removed
};

// Whether the catalog has an item. `version` moves with every change, so that an answer about an
// older state of the item does not count.
struct sync_flag {
  bool in_sync = false;
  std::uint64_t version = 0;
};

enum class sync_item : std::uint8_t { node, service, check, removed_service, removed_check };

class local_state {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  struct service_entry {
    messages::NodeService service;  // with the central configuration merged in
    sync_credential credential;
    definition_origin origin = definition_origin::api;
    bool managed_sidecar = false;  // goes with the service it stands before
    sync_flag sync;
    // With enable_tag_override: tag changes that the catalog lacks, to apply on top of its tags.
    std::optional<messages::ServiceUpdate> unsynced_tags;
    // Set while checks with set_tags apply to it.
    std::optional<google::protobuf::RepeatedPtrField<std::string>> registered_tags;
    std::vector<std::string> owned_tags;  // of those checks, in lower case
  };
  struct proxy_entry {
    messages::ServiceProxy registered;
    std::shared_ptr<const messages::ServiceConfigEntries> central;  // null until fetched
  };
  struct check_entry {
    messages::HealthCheck shown;
    messages::CheckDefinition definition;
    sync_credential credential;
    definition_origin origin = definition_origin::api;
    std::optional<time_point> critical_since;
    std::optional<time_point> output_due;  // a changed output is sent then
    bool has_output = false;               // of the status that it has now, and sent at once
    std::string discarded_output;          // kept for a reload: a prober reports only changes
    // With set_tags: its result. It is shown as passing, since clients compute health themselves.
    std::string tag_status;
    sync_flag sync;

    bool sets_tags() const { return !definition.set_tags().empty(); }
    const std::string& status() const { return sets_tags() ? tag_status : shown.status(); }
  };
  // What the catalog may still have. A service's checks go with it.
  struct removed_entry {
    std::string service_id;  // of a check; empty: of the node
    std::uint64_t version = 0;
    sync_credential credential = {.fallback = token_fallback::node};
    bool is_stray = false;  // found in the catalog, not removed here
  };
  struct removal {
    std::vector<std::string> services;
    std::vector<std::string> checks;
  };

  local_state(local_state_options options, std::mt19937_64& random);

  // -- changes -------------------------------------------------------------

  // What it was already is no change.
  void put_service(const planned_service& planned, definition_origin origin, bool managed_sidecar,
                   token_fallback fallback = token_fallback::default_token);
  // Takes the tags and metadata of `updated`, the result of `update`. The service must exist.
  void update_service(const messages::NodeService& updated, const messages::ServiceUpdate& update);
  // A check that keeps its id keeps its status and output.
  void put_check(const planned_check& planned, std::string token, definition_origin origin,
                 token_fallback fallback = token_fallback::default_token);
  // With its checks, its managed sidecar and that one's checks. Nothing if it is unknown.
  // `token` is the caller's. It replaces the item's own, which may have been deleted by now.
  removal remove_service(const std::string& id, const std::string& token = {});
  bool remove_check(const std::string& id, const std::string& token = {});
  // Whether anything that a client sees changed. Unknown checks are passed over.
  bool update_check(const std::string& id, const std::string& status, const std::string& output,
                    time_point now);
  // Hides or shows the present outputs, too.
  void set_discard_check_output(bool discard);
  // The check must exist.
  void set_exposed_port(const std::string& id, int port);
  // Outputs whose time has come are out of sync from now on. Whether there were any.
  bool tick(time_point now);

  // -- proxies and gateways --------------------------------------------------------

  // Whether the merged record changed.
  bool set_central_config(const std::string& id, messages::ServiceConfigEntries entries);
  // IDs that are or were proxies, and were registered, changed or removed since the last call.
  std::set<std::string> take_changed_proxies() { return std::exchange(changed_proxies_, {}); }
  void mark_proxies_changed();
  // A held service is not sent to the catalog, and neither are its checks.
  void hold_service(const std::string& id, bool hold);
  bool is_held(const std::string& id) const { return held_.contains(id); }
  const std::map<std::string, proxy_entry>& proxies() const { return proxies_; }
  // Merged with the entries that were last fetched for its ID, if any.
  messages::NodeService with_central_config(const messages::NodeService& service) const;
  // Without the central configuration, and the tags of checks. The service must exist.
  messages::NodeService registered_service(const std::string& id) const;
  // As it is sent to the catalog. The service must exist.
  messages::NodeService catalog_service(const std::string& id) const;

  // -- the catalog's side --------------------------------------------------------

  void set_node_in_sync(bool in_sync) { node_in_sync_ = in_sync; }
  // With ACLs, each item needs its own credential and the catalog may hide this node's rows.
  void set_acls_enabled(bool enabled) { acls_enabled_ = enabled; }
  // ACLs denied that version of the item: it is not sent until it changes, or until retry_denied().
  void deny(sync_item what, const std::string& id, std::uint64_t version) {
    denied_[{what, id}] = version;
  }
  void retry_denied() { denied_.clear(); }
  void mark_service(const std::string& id, bool in_sync);
  void mark_check(const std::string& id, bool in_sync);
  void adopt_tags(const std::string& id,
                  const google::protobuf::RepeatedPtrField<std::string>& tags);
  // The catalog has a service or check that this node does not know.
  void note_stray_service(const std::string& id);
  void note_stray_check(const std::string& id, const std::string& service_id);
  // The catalog was read and had none of what was removed before. With ACLs that proves nothing, so
  // only strays are forgotten.
  void forget_removed();
  // A command about that version of the item is applied.
  void service_synced(const std::string& id, std::uint64_t version);
  void check_synced(const std::string& id, std::uint64_t version);
  void removed_service_synced(const std::string& id, std::uint64_t version);
  void removed_check_synced(const std::string& id, std::uint64_t version);

  // -- what there is ----------------------------------------------------------------

  const std::map<std::string, service_entry>& services() const { return services_; }
  const std::map<std::string, check_entry>& checks() const { return checks_; }
  // Ids, in order. An agent may have ten thousand services: what a change concerns is found without
  // looking at all of them.
  const std::set<std::string>& services_to_sync() const { return services_to_sync_; }
  const std::set<std::string>& checks_to_sync() const { return checks_to_sync_; }
  const std::set<std::string>& checks_of(const std::string& service_id) const;
  // The service must exist.
  std::vector<const check_entry*> tag_checks_of(const std::string& id) const;
  // Those that mirror others.
  const std::set<std::string>& aliases() const { return aliases_; }
  // A service's checks and the node's.
  std::vector<const check_entry*> checks_about(const std::string& service_id) const;

  const std::map<std::string, removed_entry>& removed_services() const { return removed_services_; }
  const std::map<std::string, removed_entry>& removed_checks() const { return removed_checks_; }
  bool acls_enabled() const { return acls_enabled_; }
  bool is_denied(sync_item what, const std::string& id, std::uint64_t version) const;
  bool node_in_sync() const { return node_in_sync_; }
  bool all_in_sync() const {
    return node_in_sync_ && removed_services_.empty() && removed_checks_.empty() &&
           services_to_sync_.empty() && checks_to_sync_.empty();
  }

  const messages::NodeService* find_service(const std::string& id) const;
  // The one that goes with this service.
  const service_entry* find_sidecar(const std::string& service_id) const;
  // The service whose file holds this one: itself, or a sidecar's parent. The service must exist.
  const service_entry& persisted_with(const std::string& id) const;
  const check_entry* find_check(const std::string& id) const;
  // The local IDs that share a catalog row with `id`: the catalog ignores case.
  std::vector<std::string> services_like(const std::string& id) const;
  std::vector<std::string> checks_like(const std::string& id) const;
  // The service's credential; the node's if there is no such service.
  sync_credential credential_of(const std::string& service_id) const;

  messages::AgentService agent_service(const messages::NodeService& service) const;
  // Its own checks and the node's. As /v1/agent/health shows it: the worst status, or
  // "maintenance".
  messages::AgentServiceHealth health_of(const messages::NodeService& service) const;
  // Services with a check that has been critical for longer than it may be.
  std::vector<std::string> to_be_reaped(time_point now) const;
  // The port the sidecar has, else `preferred` or the lowest, if no service has it and it is not
  // `taken`; 0: none is left.
  int sidecar_port(const std::string& sidecar_id, std::set<int> taken = {},
                   int preferred = 0) const;
  // tick() is due then; max(): never.
  time_point next_deadline() const;

 private:
  using id_set = std::set<std::string>;

  // Every change of `in_sync` and `output_due` goes through these.
  void change(const std::string& id, service_entry& service);
  void change(const std::string& id, check_entry& check);
  void plan_output(const std::string& id, check_entry& check, std::optional<time_point> due);
  void forget_places(const std::string& id, const check_entry& check);
  void show_service(const std::string& id);
  void apply_tag_checks(const std::string& id);
  void refresh_tags(const std::string& service_id);
  // Records a proxy's registration, and returns the service with its central configuration.
  messages::NodeService note_registration(const messages::NodeService& service);
  void forget_proxy(const std::string& id);

  local_state_options options_;
  std::mt19937_64* random_;
  std::map<std::string, service_entry> services_;
  std::map<std::string, check_entry> checks_;
  std::map<std::string, proxy_entry> proxies_;
  id_set changed_proxies_;
  id_set held_;
  id_set services_to_sync_;
  id_set checks_to_sync_;
  std::map<std::string, id_set> checks_of_;  // by service; the node's by ""
  id_set aliases_;
  std::set<std::pair<time_point, std::string>> outputs_due_;
  std::map<std::string, removed_entry> removed_services_;
  std::map<std::string, removed_entry> removed_checks_;
  std::set<std::pair<std::string, std::string>> service_spellings_;  // folded ID, ID
  std::set<std::pair<std::string, std::string>> check_spellings_;
  std::map<std::pair<sync_item, std::string>, std::uint64_t> denied_;  // to the version
  std::uint64_t versions_ = 0;
  bool node_in_sync_ = false;
  bool acls_enabled_ = false;
};

// Whether it is an alias of `node`, or of a service there.
inline bool is_local_alias(const messages::CheckDefinition& check, const std::string& node) {
  return check.alias_node().empty() ? !check.alias_service().empty() : check.alias_node() == node;
}

// The check that stands for maintenance of the node (service null) or of a service. An empty reason
// becomes Consul's default text.
planned_check maintenance_check(std::string_view node, const messages::NodeService* service,
                                const std::string& reason);

}  // namespace troupe::actors
