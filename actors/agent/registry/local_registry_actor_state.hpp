// The state of local_registry_actor; private to this folder. It handles the messages, sends the
// requests and connects the classes that hold the registry's state. README.md lists those classes,
// and which local_registry_actor_*.cpp defines what.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "actors/agent/registry/catalog_diff.hpp"
#include "actors/agent/registry/central_config_core.hpp"
#include "actors/agent/registry/exposed_checks.hpp"
#include "actors/agent/registry/joined_steps.hpp"
#include "actors/agent/registry/local_registry_actor.hpp"
#include "actors/agent/registry/local_state.hpp"
#include "actors/agent/registry/node_failures.hpp"
#include "actors/agent/registry/orders.hpp"
#include "actors/agent/registry/proxy_ports.hpp"
#include "actors/agent/registry/proxy_reports.hpp"
#include "actors/agent/registry/registry_files.hpp"
#include "actors/agent/registry/seen_catalog.hpp"
#include "actors/agent/registry/service_reaper.hpp"
#include "actors/agent/registry/startup_checks.hpp"
#include "actors/agent/registry/sync_rejections.hpp"
#include "actors/agent/registry/sync_rounds.hpp"
#include "actors/rpc/freshness.hpp"
#include "actors/runtime/actor_state.hpp"
#include "messages/limits.hpp"
#include "messages/proposal.pb.h"

namespace troupe::actors {

constexpr auto catalog_margin = std::chrono::seconds{8};

// Of the check that the registry itself gives a service with a port conflict or a failing proxy.
constexpr const char* problem_check_type = "proxy";

class local_registry_state : public actor_state<local_registry_actor> {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr const char* name = "local_registry";

  using actor_state::actor_state;
  ~local_registry_state();

  local_registry_actor::behavior_type start(local_registry_settings settings);

  // What a configuration names, by id.
  struct named_ids {
    std::map<std::string, m::NodeService> services;
    std::set<std::string> checks;
  };

 private:
  struct prober {
    health_prober_actor handle;
    time_point reported;  // of a TTL check: its last report, else its start
  };
  // A request that waits until a service looks different.
  struct hash_waiter {
    std::string service_id;
    std::string hash;
    m::RequestContext context;
    time_point deadline;
    caf::typed_response_promise<m::LocalService> promise;
    time_point token_expires = time_point::max();
  };
  // A registration whose answer waits until its change was sent, so that its client finds in the
  // catalog what it registered.
  struct change_waiter {
    std::uint64_t round = 0;  // of commands; this one or a later one carries the change
    time_point deadline;
    caf::typed_response_promise<m::Done> promise;
    std::set<std::string> held;  // its proxies that wait for their central configuration
  };
  using contexts = std::vector<m::RequestContext>;

  // -- requests ------------------------------------------------------------

  caf::result<m::Done> on_register_service(const m::RegisterService& request);
  caf::result<m::Done> on_deregister_service(const m::DeregisterService& request);
  caf::result<m::Done> on_register_check(const m::RegisterCheck& request);
  caf::result<m::Done> on_deregister_check(const m::DeregisterCheck& request);
  caf::result<m::Done> on_ttl_report(const m::UpdateTtlCheck& report);
  caf::result<m::Done> on_maintenance(const m::SetMaintenance& request);
  caf::result<m::Done> on_configured(const m::ConfiguredDefinitions& all);
  caf::result<m::LocalServices> on_services(const m::LocalServicesQuery& query);
  caf::result<m::LocalServicesJson> on_services_json(const m::LocalServicesJsonQuery& query);
  caf::result<m::LocalService> on_service(const m::LocalServiceQuery& query);
  caf::result<m::LocalChecks> on_checks(const m::LocalChecksQuery& query);
  caf::result<m::LocalHealth> on_health(const m::LocalHealthQuery& query);
  caf::result<m::Stats> on_stats(const m::AgentSelfQuery& query);
  void on_cancel(const m::CancelQuery& cancel);

  // -- from probers and from its own timer -----------------------------------

  void on_check_update(const m::CheckUpdate& update);
  void on_tick(const m::RegistryNotice& tick);
  // What a check's own run or a report of it says: shown, told on and, when the check turned,
  // logged.
  void take_result(const local_state::check_entry& check, const std::string& status,
                   const std::string& output);

  // -- permissions and tokens ------------------------------------------------------

  bool acls_enabled() const { return was_denied_ || (node_.access && node_.access->enabled()); }
  void subscribe_to_acl_changes();
  void on_acl_change(const m::RegistryNotice& change);
  m::result<caller_ptr> find_caller(const m::RequestContext& context) const;
  // The new definition, and those that it replaces.
  m::result<void> permit(const m::RegisterService& request, const service_plan& plan) const;
  m::result<void> permit(const caller& who, const planned_service& planned) const;
  m::result<void> permit(const caller& who, const m::HealthCheck& check) const;
  // In the order in which they are tried; never empty.
  contexts contexts_for(const sync_credential& credential) const;
  contexts contexts_for(const sync_step& step) const;
  contexts central_config_readers(const std::string& id) const;
  contexts alias_readers(const local_state::check_entry& alias) const;
  void report_denied(const sync_mark& mark, const std::string& why);

  // -- registrations -----------------------------------------------------------

  service_plan_context plan_context(definition_origin origin) const;
  m::result<void> check_write_allowed(const m::RequestContext& asked,
                                      const std::string& service_id);
  void apply(const service_plan& plan, definition_origin origin, token_fallback fallback,
             bool replace_checks);
  void apply(const planned_service& planned, definition_origin origin, token_fallback fallback,
             bool sidecar);
  void apply(const planned_check& planned, const sync_credential& credential,
             definition_origin origin);
  void drop_other_checks(const planned_service& planned);
  void drop_service(const std::string& id, const std::string& token = {});
  void drop_check(const std::string& id, const std::string& token = {});
  // Of a service, or of the node (null). What is so already is no change.
  m::result<void> set_maintenance(const m::NodeService* service, bool enable,
                                  const std::string& reason, const sync_credential& credential);

  // -- updates of tags and metadata ----------------------------------------------

  // The service must exist.
  caf::result<m::Done> on_update_service(const m::RequestContext& context, const std::string& id,
                                         const m::ServiceUpdate& update);
  // Returns the IDs of the services that it has changed.
  m::result<std::set<std::string>> apply_update(const m::RequestContext& context,
                                                const std::string& id,
                                                const m::ServiceUpdate& update);

  m::result<m::NodeService> plan_update(const caller& who, const std::string& id,
                                        const m::ServiceUpdate& update) const;

  // -- tags that checks own --------------------------------------------------------
  // `successor`: the definition that replaces the check, if any.
  m::result<void> unlist_tags_of(const local_state::check_entry& check,
                                 const m::RequestContext& context,
                                 const m::CheckDefinition& successor = {});
  m::result<void> refuse_owned_tags(const std::string& id, const m::ServiceUpdate& update) const;
  void adopt_tags_of(const local_state::check_entry& check, const m::HealthChecks& catalog,
                     const m::NodeServices& services);
  // True: the leader may have removed tags.
  bool note_node_health(const m::HealthChecks& catalog, const m::NodeServices& services = {});
  void resend_unseen_tags(const local_state::check_entry& check);
  void await_newer_result(const local_state::check_entry& check);

  // -- orders from node to node --------------------------------------------------

  bool is_elsewhere(const m::RequestContext& asked, const std::string& node) const;
  caf::result<m::Done> give_order(const m::RequestContext& asked, const std::string& node,
                                  agent_order given);
  void carry_out_orders(const m::HealthChecks& catalog);

  // -- what the configuration names -----------------------------------------------

  m::result<named_ids> plan_configured(const m::ConfiguredDefinitions& all) const;
  const m::NodeService* service_after_reload(const std::string& id, const named_ids& named) const;
  void drop_unnamed(const named_ids& named);
  void apply_settings(const m::ConfiguredDefinitions& all);

  // -- files ---------------------------------------------------------------------

  void keep_report(const std::string& check_id);
  void restore_services();
  void restore_checks();
  void restore_service(const m::KeptService& kept);
  void restore_check(const m::KeptCheck& kept);
  void restore_report(const local_state::check_entry& check);

  // -- probers ---------------------------------------------------------------------

  void start_prober(const local_state::check_entry& check);
  void stop_prober(const std::string& check_id);
  // A check of that service (empty: of the node) is new, gone or different.
  void tell_aliases(const std::string& service_id);
  void tell_alias(const local_state::check_entry& alias);

  // -- the first results after a start -------------------------------------------------

  void end_restoring();
  void start_held_probers();
  void adopt_statuses(const m::HealthChecks& catalog, const m::NodeServices& services);
  void end_startup_if_due();

  // -- proxies and gateways ----------------------------------------------------------

  void follow_proxies();
  void expose_checks();
  void query_central_config(const std::string& id, m::ServiceConfigQuery query);
  // Its query was answered or has failed.
  void on_central_config(const std::string& id, bool is_changed);
  void note_sync_context(const sync_step& step, const m::RequestContext& accepted);
  m::LocalProxy local_proxy(const std::string& id) const;
  void report_proxies();

  // -- ports ---------------------------------------------------------------------------

  m::result<void> permit_ports(const m::RequestContext& context, const service_plan& plan) const;
  void decide_ports();
  void show_problem(const std::string& id, const std::string& problem);

  // -- anti-entropy ------------------------------------------------------------------

  void changed();
  // changed(), and the answer to who asked for it. `services`: those that it registered.
  caf::result<m::Done> changed_by_request(std::set<std::string> services = {});
  void answer_change_waiters();
  void turn();
  void read_catalog();
  void read_catalog_services(m::HealthChecks checks);
  void catalog_unread(const caf::error& why);
  void watch_catalog();
  void send_changes();
  void send_next_steps();
  void propose(step_group group, contexts untried);
  void on_proposed(const step_group& group, const m::CommandResult& outcome,
                   const m::RequestContext& context);
  void on_not_proposed(const caf::error& why, const step_group& group);
  void on_denied(const sync_step& step, const std::string& why);
  void steps_ended();

  // -- conditions ------------------------------------------------------------------
  void mark_failed_as_node(const sync_step& denied);
  void check_service_tokens();
  bool dismiss_reaped(const m::RequestContext& context, const std::string& id);

  // -- time ------------------------------------------------------------------------

  void reap();
  void answer_waiters();
  bool answer_if_due(hash_waiter& waiter);
  void schedule_tick();
  time_point next_deadline() const;

  local_registry_settings settings_;
  std::mt19937_64 random_;
  std::optional<local_state> state_;
  std::optional<anti_entropy_core> core_;
  central_config_core central_;
  node_failures failures_;
  std::optional<exposed_checks> exposed_;
  std::optional<proxy_ports> ports_;
  proxy_reports reports_;
  registry_files files_;
  bool is_configured_ = false;
  startup_checks startup_;
  order_book orders_;
  std::map<std::string, prober> probers_;  // by check
  std::vector<hash_waiter> waiters_;
  std::vector<change_waiter> change_waiters_;  // rounds ascend
  follower<> catalog_watch_;                   // anti_entropy_core decides when it is due
  seen_catalog seen_;
  sync_rounds rounds_;
  failure_streak read_failures_{*node_.conditions};
  failure_streak write_failures_{*node_.conditions};
  sync_rejections rejections_{*node_.conditions};
  std::optional<service_reaper> reaper_;
  timer tick_{*self_, [this] { on_tick({}); }};
  bool tokens_are_tested_ = false;      // everything was sent with the present tokens
  bool was_denied_ = false;             // so the servers have ACLs, whatever this agent was told
  std::set<std::string> labelled_ids_;  // those with their own series in the metrics of denials
  std::atomic<bool> permissions_changed_{false};  // a tick that says so is under way
  std::vector<change_listeners::subscription> subscriptions_;
};

}  // namespace troupe::actors
