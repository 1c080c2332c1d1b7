// The owners that a node is made of. Each uses only those before it, and is handed what it needs of
// a later one. For the sources of node only.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include "actors/acl/state_access.hpp"
#include "actors/agent/remote_exec/remote_executor.hpp"
#include "actors/agent/self/agent_self_actor.hpp"
#include "actors/assembly/readers.hpp"
#include "actors/authorization/document_cache.hpp"
#include "actors/cluster/leader/leader_duties_actor.hpp"
#include "actors/cluster_view/bootstrap_wait.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/cluster_view/node_directory.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/kv_shard/interface.hpp"
#include "actors/net/client_hello.hpp"
#include "actors/peering/interface.hpp"
#include "actors/raft_peer/raft_group.hpp"
#include "actors/replication/replicators.hpp"
#include "actors/rpc/request_limits.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/transport/link_directory.hpp"
#include "actors/rpc/transport/peer_links_actor.hpp"
#include "actors/runtime/bell.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/node_context.hpp"
#include "actors/runtime/supervisor.hpp"
#include "actors/telemetry/statsd_sink.hpp"
#include "actors/wan_federator/wan_federator_actor.hpp"
#include "deploy/agent/node/development_directory.hpp"
#include "deploy/agent/node/dns_front.hpp"
#include "deploy/agent/node/dns_resolvers.hpp"
#include "deploy/agent/node/gossip_pools.hpp"
#include "deploy/agent/node/http_front.hpp"
#include "deploy/agent/node/mesh_actors.hpp"
#include "deploy/agent/node/node.hpp"
#include "deploy/agent/node/prober_factory.hpp"
#include "deploy/agent/node/raft_departure.hpp"
#include "deploy/agent/node/resource_plan.hpp"
#include "messages/limits.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/data_dir/server_storage.hpp"

namespace troupe::gateway::grpc {
class server;
}

namespace troupe::agent {

class copy_check;

struct node_security;

template <class T>
using shared_latest = std::shared_ptr<actors::latest<T>>;
template <class T>
shared_latest<T> make_latest(std::shared_ptr<const T> first = nullptr) {
  return std::make_shared<actors::latest<T>>(std::move(first));
}
using find_raft_peer = decltype(actors::node_context::find_server);

// What actors publish about the cluster, for any thread.
struct cluster_view {
  std::shared_ptr<actors::seen_state> seen = actors::make_seen_state();
  actors::leadership leads{seen};
  std::shared_ptr<actors::link::link_directory> servers =
      std::make_shared<actors::link::link_directory>();
  // Of a server; empty until its pools were looked at.
  shared_latest<actors::wan::federation> datacenters =
      make_latest(std::make_shared<const actors::wan::federation>());
  std::shared_ptr<actors::server_facts> facts = std::make_shared<actors::server_facts>();
  std::shared_ptr<actors::node_directory> nodes = std::make_shared<actors::node_directory>();
  shared_latest<actors::bootstrap_wait> bootstrap_wait = make_latest<actors::bootstrap_wait>();
  std::shared_ptr<actors::consul_callers> consul_callers =
      std::make_shared<actors::consul_callers>();
  shared_latest<messages::consul_verdicts> consul_verdicts =
      make_latest<messages::consul_verdicts>();

  find_raft_peer raft_peer_finder() const;
};

// `is_due` runs on `home` and must not block; it spares a worker's wakeups.
struct periodic_disk_work {
  std::chrono::seconds period;
  std::function<void()> work;
  std::function<bool()> is_due = [] { return true; };
};
void repeat_disk_work(actors::io_thread& home, const periodic_disk_work& job);

// The data directory, and a server's log and state.
struct node_data {
  agent_config& config;
  cluster_view& view;
  std::string id = {};
  std::unique_ptr<development_directory> temporary = {};
  std::optional<storage::data_directory> directory = {};
  actors::raft::raft_storage storage = {};
  storage::cluster_identity cluster = {};  // as it was at the start
  std::uint64_t last_write_ms = 0;         // the same, in Unix time
  bool is_new_server = false;
  std::shared_ptr<copy_check> copies = {};  // of a server with a data directory
  std::string yielded_to = {};              // the gossip address given to yield() before this start

  messages::result<void> open_data(const node_security& security);
  messages::result<void> open_state(const node_security& security);
  messages::result<void> refuse_copy(const storage::server_storage& server,
                                     const node_security& security);
  void give_cluster(actors::raft::raft_settings& needs) const;
  // Restarts without the data, as a server of `successor` or else of the same history.
  void refetch(const std::string& reason, std::optional<messages::history_id> successor) const;
  // Restarts a -dev server as a new one that joins `address`. It keeps its ID and its services.
  void yield(const std::string& address) const;
  messages::result<void> finish_yield();
  // Whether a -dev server looks for a cluster before it elects itself.
  bool defers_bootstrap() const;
  std::string gossip_address() const;
  // Whether policies, roles and tokens for all datacenters are written in this one.
  bool is_primary() const { return config.primary_datacenter == config.datacenter; }
};

// Certificates, tokens and access control.
struct node_security {
  const agent_config& config;
  const cluster_view& view;
  const node_data& data;
  // A reload replaces them; null: there is no certificate.
  struct certificates {
    using context = actors::net::tls_context;
    shared_latest<context> https = make_latest<context>();
    shared_latest<context> dns = make_latest<context>();
    shared_latest<context> grpc = make_latest<context>();
    shared_latest<context> accepting = make_latest<context>();
    shared_latest<context> dialling = make_latest<context>();
    shared_latest<context> checks = make_latest<context>();
  } tls = {};
  std::shared_ptr<actors::agent_tokens> tokens = std::make_shared<actors::agent_tokens>();
  actors::access_rules access = {};  // null: everybody may do everything
  std::shared_ptr<actors::tokens::state_access> state_access = {};  // the same, of a server
  actors::access_rules registry_access = {};  // a client agent's; see told_access::for_registry
  std::shared_ptr<actors::primary_tokens> primary_tokens = {};  // of a secondary's server
  // Whether the last TLS handshake with a Consul server has failed.
  std::shared_ptr<std::atomic<bool>> is_rejected_by_consul = std::make_shared<std::atomic<bool>>();

  messages::result<void> load_tls(const agent_config& from) const;
  messages::result<void> start_access();
  void seal_links(actors::link::link_options& options) const;
  void identify_peers(actors::link::link_options& options) const;
  void keep(const actors::m::OwnCredentials& credentials, const agent_config& current) const;
  actors::m::EnrollmentTerms enrollment_terms() const;
};

// The actor system and its threads. It stops what it owns in the reverse order.
struct actor_host {
  // Rung when it ends: for who waits for others, or writes for long.
  std::shared_ptr<actors::bell> ends = std::make_shared<actors::bell>();
  caf::actor_system_config settings;
  std::unique_ptr<caf::actor_system> system;
  actors::supervisor supervisor;
  std::vector<std::unique_ptr<actors::io_thread>> threads;
  std::vector<std::shared_ptr<actors::router::handler_table>> handlers;  // of each
  // Gossip and RPC links. It serves no client, so their load cannot delay a heartbeat.
  std::unique_ptr<actors::io_thread> control_thread;
  resource_plan plan;
  actors::node_context context;  // it gains each handle when that actor has started

  void start(const agent_config& config);
  void set_cache_budget(const agent_config& config) const;
  void join();  // waits for the actors, and then ends the threads
  void release();
};

// What every owner of actors starts from.
struct node_base {
  agent_config& config;
  cluster_view& view;
  const node_data& data;
  const node_security& security;
  actor_host& host;
};

// The gossip pools.
struct membership : node_base {
  std::unique_ptr<gossip_pools> gossip = {};
  actors::pool_operator_actor pools = {};
  // As configured, which a reload changes.
  shared_latest<messages::exclusion_options> exclusion = make_latest<messages::exclusion_options>();
  std::atomic<bool> has_announced_stop = false;

  messages::result<void> start_gossip();
  messages::exclusion_options initial_exclusion() const;
  void start_observer(const actors::router_actor& router);
  void reload_exclusion(const agent_config& wanted,
                        const actors::node_excluder_actor& excluder) const;
  void record_servers();
  void announce_stop();
  // Of the LAN pool's members, for any thread.
  std::function<std::size_t()> counter() const {
    return [known = gossip.get()] { return known->lan_members(); };
  }
};

struct server_handles {
  actors::raft::raft_group raft;
  std::vector<actors::reads::thread_readers> readers;  // of each thread
  actors::peering_actor peering;
  actors::leader_duties_actor duties;
  actors::node_excluder_actor excluder;
};

// Raft, the readers of its state, and the leader's duties. Empty on a client agent.
struct server_actors : node_base, server_handles {
  const membership& members;
  actors::key_watchers watchers = {};
  actors::key_watchers catalog_followers = {};
  std::unique_ptr<actors::raft::raft_threads> raft_threads = {};
  std::shared_ptr<actors::raft::current_snapshot_rules> snapshots = actors::raft::make_current();
  std::vector<std::shared_ptr<actors::shared_answers>> shared = {};  // of each thread
  std::shared_ptr<actors::replication::status_board> replication_board =
      std::make_shared<actors::replication::status_board>();
  shared_latest<messages::AclReplication> acl_replication =
      make_latest(std::make_shared<const messages::AclReplication>());
  std::shared_ptr<actors::session::shared_session_core> sessions = {};
  std::shared_ptr<actors::net::socket_claim> peering_claim = {};  // null: this agent does not peer

  messages::result<void> start();
  void start_replicators();
  void start_leader_duties();
  std::optional<raft_departure> departure() const;  // unset on a client agent
  void apply(const agent_config& wanted) const;     // any thread

 private:
  messages::result<void> start_raft();
  void start_readers();
  void start_node_excluder();
  void start_check_coordinator();
  void start_peering();
  messages::result<void> start_snapshot_schedule();
};

struct rpc_handles {
  std::vector<actors::router_actor> routers;
  // For what the agent itself asks: it waits for a client agent's first server, too.
  std::vector<actors::router_actor> own_routers;
  actors::link::peer_links_actor links;
  actors::request_cache_actor cache;
};

// The request path: routers, links to servers, and the request cache.
struct rpc_actors : node_base, rpc_handles {
  const membership& members;
  const server_actors& server;
  std::shared_ptr<actors::request_limits> limits =
      std::make_shared<actors::request_limits>(&view.leads);
  std::shared_ptr<actors::rate_limit> calls = std::make_shared<actors::rate_limit>();
  std::shared_ptr<actors::document_cache> auth_documents =
      std::make_shared<actors::document_cache>();
  std::shared_ptr<void> seen_state_guard = {};  // takes `leads` out of view.seen

  void start_routers();
  messages::result<void> start_links();
  void start_server_keeper();
  void start_federator();
  void start_cache();
  actors::router::other_servers other_servers() const;

 private:
  void give_access(actors::router::router_needs& needs, actors::io_thread& home);
  void track_seen_state(actors::link::link_options& options);
};

struct agent_handles {
  actors::local_registry_actor registry;
  actors::event_actor events;
  actors::agent_self_actor self;
  actors::node_actor keeper;
  actors::leaf_keeper_actor leaves;
  actors::state_restorer_actor restorer;
  caf::actor problem_monitor;
  caf::actor cluster_monitor;
};

// What an agent does for its own node: services, checks, proxies, watches, monitors and reloads.
struct agent_actors : node_base, agent_handles {
  const membership& members;
  const server_actors& server;
  const rpc_actors& rpc;
  std::unique_ptr<prober_factory> probers = {};
  std::unique_ptr<prober_factory> external_probers = {};
  std::shared_ptr<const actors::published_services> services = {};
  std::unique_ptr<actors::watches::watches> watches = {};
  std::unique_ptr<actors::remote_exec::remote_executor> jobs = {};  // null: none is run here
  shared_mesh_actors mesh = make_latest<mesh_actors>();
  actors::mesh_proxy::hosting_status hosting = {};
  std::unique_ptr<actors::io_thread> sidecar_thread = {};  // null: no sidecars are hosted
  std::atomic<bool> is_leaving = false;
  std::vector<std::shared_ptr<actors::statsd_sink>> statistics = {};
  // A reload changes these.
  shared_latest<actors::metrics_naming> naming = make_latest<actors::metrics_naming>();
  shared_latest<messages::AgentSelf> reloaded_self = make_latest<messages::AgentSelf>();
  actors::shared_number connections_per_client_max = 0;
  dns_resolvers resolvers = {};
  // Until an enrolled agent knows whether there is a shared DNS token.
  std::shared_ptr<std::atomic<bool>> awaits_dns_token = std::make_shared<std::atomic<bool>>();

  messages::result<void> start_registry();
  void start_external_checker();
  void start_events();
  messages::result<void> start_self();
  void start_keeper(std::function<messages::result<void>()> on_leave);
  void start_leaves();
  void start_mesh();
  messages::result<void> register_configured();
  void start_restorer();
  void start_problem_monitor();
  void start_dns_token_fetcher();
  void start_cluster_monitor(std::function<void()> give_up);
  void release();  // after the actors have ended

 private:
  messages::result<void> give_telemetry(actors::agent_self_settings& settings);
  void apply(const agent_config& wanted) const;
  void publish_reload(const agent_config& in_effect, const actors::leader_duties_actor& leader);
  void release_sidecar_hosts();
};

// HTTP, DNS and gRPC.
struct api_listeners : node_base {
  const membership& members;
  server_actors& server;
  const rpc_actors& rpc;
  agent_actors& local;
  std::unique_ptr<http_front> http = {};
  std::unique_ptr<dns_front> dns = {};
  std::shared_ptr<gateway::grpc::server> grpc = {};
  caf::actor xds = {};

  void open_grpc();
  void start_grpc();
  messages::result<void> start_http();
  messages::result<void> start_dns();
  void stop_listening();
  void stop();
};

struct node::parts {
  explicit parts(agent_config given) : config(std::move(given)) {}
  ~parts();

  messages::result<void> start(callbacks tell);
  void fill_context();

  agent_config config;
  cluster_view view;
  node_data data{config, view};
  node_security security{config, view, data};
  actor_host host;
  node_base base{config, view, data, security, host};
  membership members{base};
  server_actors server{base, {}, members};
  rpc_actors rpc{base, {}, members, server};
  agent_actors local{base, {}, members, server, rpc};
  api_listeners api{base, members, server, rpc, local};
};

}  // namespace troupe::agent
