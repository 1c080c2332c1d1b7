// All that a node is made of, in the order in which it comes to life. For the sources of node only.
#pragma once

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
#include "actors/cluster/leader/leader_duties_actor.hpp"
#include "actors/kv_shard/interface.hpp"
#include "actors/net/client_hello.hpp"
#include "actors/raft_peer/raft_group.hpp"
#include "actors/replication/replicators.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/transport/link_directory.hpp"
#include "actors/rpc/transport/peer_links_actor.hpp"
#include "actors/runtime/bell.hpp"
#include "actors/runtime/document_cache.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/leadership.hpp"
#include "actors/runtime/node_directory.hpp"
#include "actors/runtime/request_limits.hpp"
#include "actors/runtime/supervisor.hpp"
#include "actors/session/interface.hpp"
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
#include "messages/limits.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/data_dir/server_storage.hpp"

namespace troupe::gateway::grpc {
class server;
}

namespace troupe::agent {

// What reads the state for the requests of one thread.
struct thread_readers {
  actors::kv_shard_actor kv_shard;
  actors::catalog_actor catalog;
  actors::state_reader_actor state_reader;
  std::shared_ptr<actors::latest<caf::weak_actor_ptr>> router;
};

class copy_check;

// Those that other actors or the node itself send to.
struct actor_handles {
  actors::raft::raft_group raft;  // empty on a client agent, as are the next two
  actors::session_keeper_actor sessions;
  actors::coordinate_batcher_actor coordinates;
  actors::link::peer_links_actor links;
  actors::autopilot_actor autopilot;
  actors::node_excluder_actor node_excluder;
  caf::actor check_coordinator;
  caf::actor lookups;
  caf::actor problem_monitor;
  caf::actor cluster_monitor;
  caf::actor peering;
  actors::archive_keeper_actor archives;  // of a server
  actors::state_restorer_actor restorer;
  actors::pool_operator_actor pools;
  actors::event_actor events;
  actors::leaf_keeper_actor leaves;
  std::vector<thread_readers> readers;  // of each thread
  std::vector<actors::router_actor> routers;
  // For what the agent itself asks: it waits for a client agent's first server, too.
  std::vector<actors::router_actor> own_routers;
  actors::request_cache_actor cache;
  actors::local_registry_actor registry;
  actors::agent_self_actor self;
  actors::leader_duties_actor duties;
  actors::node_actor keeper;
};

struct node::parts : actor_handles {
  agent_config config;
  std::string id;
  // Rung when it ends: for who waits for others, or writes for long.
  std::shared_ptr<actors::bell> ends = std::make_shared<actors::bell>();
  std::unique_ptr<development_directory> temporary;
  std::optional<storage::data_directory> directory;
  actors::raft::raft_storage storage;
  storage::cluster_identity cluster;  // as it was at the start
  bool is_new_server = false;
  std::shared_ptr<actors::latest<actors::metrics_naming>> naming =
      std::make_shared<actors::latest<actors::metrics_naming>>();
  std::vector<std::shared_ptr<actors::statsd_sink>> statistics;
  std::shared_ptr<actors::raft::current_snapshot_rules> snapshots = actors::raft::make_current();
  actors::leadership leads;
  std::shared_ptr<void> seen_state_guard;  // takes `leads` out of process_seen_state()
  actors::key_watchers watchers;
  actors::key_watchers catalog_followers;
  std::shared_ptr<actors::link::link_directory> servers =
      std::make_shared<actors::link::link_directory>();
  // What a server knows of other datacenters; empty until its pools were looked at.
  std::shared_ptr<actors::latest<actors::wan::federation>> datacenters =
      std::make_shared<actors::latest<actors::wan::federation>>(
          std::make_shared<const actors::wan::federation>());
  std::shared_ptr<actors::agent_tokens> tokens = std::make_shared<actors::agent_tokens>();
  actors::access_rules access;  // null: everybody may do everything
  std::shared_ptr<actors::document_cache> auth_documents =
      std::make_shared<actors::document_cache>();
  std::shared_ptr<actors::tokens::state_access> state_access;  // the same, of a server
  actors::access_rules registry_access;  // a client agent's; see told_access::for_registry
  std::shared_ptr<actors::primary_tokens> primary_tokens;  // of a secondary's server
  caf::actor_system_config settings;
  std::unique_ptr<caf::actor_system> system;
  actors::supervisor supervisor;
  std::vector<std::unique_ptr<actors::io_thread>> threads;
  // Gossip and RPC links. It serves no client, so their load cannot delay a heartbeat.
  std::unique_ptr<actors::io_thread> control_thread;
  std::unique_ptr<actors::io_thread> sidecar_thread;  // null: no sidecars are hosted
  std::unique_ptr<prober_factory> probers;
  std::unique_ptr<prober_factory> external_probers;
  std::shared_ptr<actors::request_limits> limits = std::make_shared<actors::request_limits>(&leads);
  std::shared_ptr<actors::rate_limit> calls = std::make_shared<actors::rate_limit>();
  actors::shared_number connections_per_client_max = messages::limits::connections_per_client_max;
  std::unique_ptr<actors::watches::watches> watches;
  std::unique_ptr<actors::remote_exec::remote_executor> jobs;  // null: none is run here
  std::unique_ptr<http_front> http;
  std::unique_ptr<dns_front> dns;
  dns_resolvers resolvers;
  std::shared_ptr<gateway::grpc::server> grpc;
  caf::actor xds;
  caf::actor grpc_services;
  std::shared_ptr<actors::net::socket_claim> peering_claim;  // null: this agent does not peer

  std::unique_ptr<gossip_pools> gossip;
  std::unique_ptr<actors::raft::raft_threads> raft_threads;
  std::shared_ptr<actors::replication::status_board> replication_board =
      std::make_shared<actors::replication::status_board>();
  // A reload replaces them; null: there is no certificate.
  struct certificates {
    using shared = std::shared_ptr<actors::latest<actors::net::tls_context>>;
    shared https = std::make_shared<actors::latest<actors::net::tls_context>>();
    shared dns = std::make_shared<actors::latest<actors::net::tls_context>>();
    shared grpc = std::make_shared<actors::latest<actors::net::tls_context>>();
    shared accepting = std::make_shared<actors::latest<actors::net::tls_context>>();
    shared dialling = std::make_shared<actors::latest<actors::net::tls_context>>();
    shared checks = std::make_shared<actors::latest<actors::net::tls_context>>();
  } tls;
  std::shared_ptr<actors::latest<actors::m::AclReplication>> acl_replication =
      std::make_shared<actors::latest<actors::m::AclReplication>>(
          std::make_shared<actors::m::AclReplication>());
  std::shared_ptr<copy_check> copies;  // of a server with a data directory
  std::shared_ptr<actors::node_directory> nodes = std::make_shared<actors::node_directory>();
  std::vector<std::shared_ptr<actors::shared_answers>> shared;  // of each thread of a server
  std::shared_ptr<const actors::published_services> services;
  shared_mesh_actors mesh = std::make_shared<actors::latest<mesh_actors>>();
  actors::mesh_proxy::hosting_status hosting;
  std::atomic<bool> is_leaving = false;
  bool is_observed = false;  // other agents would report it if it stopped now
  std::shared_ptr<actors::latest<messages::AgentSelf>> reloaded_self =
      std::make_shared<actors::latest<messages::AgentSelf>>();
  std::shared_ptr<actors::latest<actors::reloaded_duties>> reloaded_duties =
      std::make_shared<actors::latest<actors::reloaded_duties>>();

  ~parts() { stop(); }

  messages::result<void> open_data();
  messages::result<void> open_state();
  messages::result<void> refuse_copy(const storage::server_storage& server);
  std::string gossip_address() const;
  void give_cluster(actors::raft::raft_group_needs& needs) const;
  messages::result<void> start_access();
  messages::result<void> start_gossip();
  messages::result<void> start_servers_actors();
  void start_readers();
  void start_autopilot();
  void start_node_excluder();
  void start_check_coordinator();
  void start_external_checker();
  void start_problem_monitor();
  void start_observer();
  void announce_stop();
  void start_archives();
  void start_peering();
  messages::result<void> start_snapshot_schedule();
  void start_routers();
  actors::router::other_servers other_servers() const;
  using find_raft_peer =
      std::function<std::optional<actors::distant_raft_peer_actor>(const std::string& server_id)>;
  find_raft_peer raft_peer_finder() const;
  messages::result<void> start_links();
  void start_federator();
  void start_replicators();
  messages::result<void> load_tls(const agent_config& from) const;
  void keep(const actors::m::OwnCredentials& credentials, const agent_config& current) const;
  actors::m::EnrollmentTerms enrollment_terms() const;
  void record_servers();
  void identify_peers(actors::link::link_options& options) const;
  void seal_links(actors::link::link_options& options) const;
  // Whether policies, roles and tokens for all datacenters are written in this one.
  bool is_primary() const { return config.primary_datacenter == config.datacenter; }
  void give_access(actors::router::router_needs& needs, actors::io_thread& home);
  void track_seen_state(actors::link::link_options& options);
  void start_cluster_monitor(std::function<void()> give_up);
  // Restarts without the data, as a server of `successor` or else of the same history.
  void refetch(const std::string& reason, std::optional<messages::history_id> successor) const;
  void start_cache();
  messages::result<void> start_registry();
  void start_events();
  void start_leaves();
  void start_mesh();
  void end_mesh();
  void release_sidecar_hosts();
  void start_restorer();
  messages::result<void> start_self();
  messages::result<void> give_telemetry(actors::agent_self_needs& needs);
  void start_leader_duties();
  messages::result<void> register_configured();
  void apply(const agent_config& wanted) const;
  void publish_reload(const agent_config& in_effect);
  void start_keeper(std::function<messages::result<void>()> on_leave);
  messages::result<void> start_http();
  messages::result<void> start_dns();
  void open_grpc();
  void start_grpc();
  void stop_grpc_listeners();
  void end_grpc();
  std::optional<raft_departure> departure() const;  // unset on a client agent
  void stop_listening();
  void stop();
};

}  // namespace troupe::agent
