// How a node's actors are made, each with what it needs.
#include <chrono>
#include <filesystem>
#include <utility>

#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include "actors/agent/registry/local_registry_actor.hpp"
#include "actors/agent/self/agent_self_actor.hpp"
#include "actors/blocking_query/list_cache.hpp"
#include "actors/ca/leaf_keeper_actor.hpp"
#include "actors/catalog/catalog_actor.hpp"
#include "actors/catalog/kept_overviews.hpp"
#include "actors/cluster/autopilot/autopilot_actor.hpp"
#include "actors/cluster/leader/leader_duties_actor.hpp"
#include "actors/cluster/servers/server_keeper_actor.hpp"
#include "actors/cluster/servers/server_rejoin.hpp"
#include "actors/cluster/snapshots/archive_keeper_actor.hpp"
#include "actors/cluster/snapshots/snapshot_schedule_actor.hpp"
#include "actors/cluster/snapshots/state_restorer_actor.hpp"
#include "actors/gossip_member/coordinates/coordinate_batcher_actor.hpp"
#include "actors/gossip_member/coordinates/coordinate_sender_actor.hpp"
#include "actors/gossip_member/events/event_actor.hpp"
#include "actors/gossip_member/pools/pool_operator_actor.hpp"
#include "actors/kv_shard/key_expirer_actor.hpp"
#include "actors/kv_shard/kv_shard_actor.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/transport/link_directory.hpp"
#include "actors/rpc/transport/peer_links_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/runtime/own_request.hpp"
#include "actors/runtime/server_facts.hpp"
#include "actors/runtime/signing_limit.hpp"
#include "actors/session/session_keeper_actor.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/config/agent_changes.hpp"
#include "deploy/agent/config/agent_config_mesh.hpp"
#include "deploy/agent/enrollment/enrollment.hpp"
#include "deploy/agent/enrollment/local_ca.hpp"
#include "deploy/agent/node/bootstrap_snapshot.hpp"
#include "deploy/agent/node/configured_tokens.hpp"
#include "deploy/agent/node/dns_settings.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "deploy/agent/node/own_addresses.hpp"
#include "deploy/agent/node/reload.hpp"
#include "deploy/agent/node/snapshot_stores.hpp"
#include "messages/network/host_port.hpp"
#include "messages/version.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace fs = std::filesystem;
using messages::failure;
using messages::result;

namespace {

// How long the configuration's own services may take to be taken in; they are local.
constexpr std::chrono::seconds registration_timeout{10};

std::string server_address(const agent_config& config) {
  return messages::host_port(config.addresses.advertise, std::to_string(config.ports.server));
}

actors::raft::raft_options raft_options_of(const agent_config& config, const std::string& id) {
  actors::raft::raft_options options;
  options.self = {id};
  // Others wait to be told or added: see actors/cluster/servers.
  if (config.bootstrap) {
    auto& own = *options.configuration.add_servers();
    own.set_id(id);
    own.set_node(config.node_name);
    own.set_address(server_address(config));
    options.configuration.set_feature_level(messages::log_vocabulary);
  }
  options.election_timeout_min = config.raft.timing.election_timeout;
  options.election_timeout_max = 2 * config.raft.timing.election_timeout;
  options.heartbeat_interval = config.raft.timing.heartbeat_timeout / 10;
  return options;
}

// The raft_peer of another server, as those ask for it that speak to it.
std::function<std::optional<actors::distant_raft_peer_actor>(const std::string&)> raft_peers_of(
    const std::shared_ptr<const actors::link::link_directory>& servers) {
  return [servers](const std::string& id) -> std::optional<actors::distant_raft_peer_actor> {
    const auto found = servers->find({id});
    return found ? std::optional(found->raft_peer) : std::nullopt;
  };
}

messages::AutopilotConfiguration first_autopilot(const autopilot_options& options) {
  messages::AutopilotConfiguration first;
  first.set_cleanup_dead_servers(options.cleanup_dead_servers);
  first.set_last_contact_threshold(options.last_contact_threshold.count());
  first.set_max_trailing_logs(options.max_trailing_logs);
  first.set_min_quorum(options.min_quorum);
  first.set_server_stabilization_time(options.server_stabilization_time.count());
  first.set_redundancy_zone_tag(options.redundancy_zone_tag);
  first.set_disable_upgrade_migration(options.disable_upgrade_migration);
  first.set_upgrade_version_tag(options.upgrade_version_tag);
  return first;
}

}  // namespace

// -- its actors --------------------------------------------------------------------

result<void> node::parts::start_servers_actors() {
  actors::raft::raft_group_needs needs;
  needs.storage = storage;
  needs.options = raft_options_of(config, id);
  give_cluster(needs);
  needs.random_seed = actors::random_seed();
  needs.shared = &leads;
  needs.watchers = &watchers;
  needs.catalog_followers = &catalog_followers;
  if (state_access)
    needs.access_changed = [known = state_access] { known->changed(); };
  needs.send_to_server = actors::link::raft_sender(servers);
  needs.find_server = raft_peers_of(servers);
  snapshots->store(std::make_shared<actors::raft::snapshot_rules>(config.raft.snapshots));
  needs.rules = snapshots;
  raft_threads = std::make_unique<actors::raft::raft_threads>(*system);
  needs.threads = raft_threads.get();
  needs.hold_timeout = config.rpc_hold_timeout;
  auto group = actors::raft::spawn_raft_group(*system, std::move(needs));
  if (!group)
    return group.error();
  raft = std::move(*group);
  sessions =
      actors::session::spawn_session_keeper(*system, {.state = &storage.machine->state(),
                                                      .raft_peer = raft.peer,
                                                      .state_machine = raft.state_machine,
                                                      .new_id = random_uuid,
                                                      .ttl_min = config.session_ttl_min,
                                                      .hold_timeout = config.rpc_hold_timeout,
                                                      .threads = raft_threads.get()});
  key_expirer =
      actors::expiry::spawn_key_expirer(*system, {.state = &storage.machine->state(),
                                                  .raft_peer = raft.peer,
                                                  .state_machine = raft.state_machine,
                                                  .unix_now_ns = actors::unix_now_ns,
                                                  .hold_timeout = config.rpc_hold_timeout});
  return {};
}

result<void> node::parts::start_gossip() {
  auto started =
      gossip_pools::start(*system, *control_thread, config, id,
                          config.data_dir.empty() ? temporary->path() : fs::path(config.data_dir));
  if (!started)
    return started.error();
  gossip = std::move(*started);
  pools = actors::pools::spawn_pool_operator(*system, {.datacenter = config.datacenter,
                                                       .lan = gossip->lan(),
                                                       .wan = gossip->wan(),
                                                       .node = config.node_name,
                                                       .access = access});
  return {};
}

void node::parts::start_readers() {
  coordinates = actors::coordinates::spawn_coordinate_batcher(*system, {.raft_peer = raft.peer});
  const auto overviews = std::make_shared<actors::reads::kept_overviews>();
  const auto lists = std::make_shared<actors::reads::list_cache>();
  actors::reads::sweep_periodically(*threads.front(), lists, storage.machine->state());
  for (auto& thread : threads) {
    shared.push_back(std::make_shared<actors::shared_answers>());
    const actors::reads::reader_needs needs{.state = &storage.machine->state(),
                                            .leads = &leads,
                                            .raft_peer = raft.peer,
                                            .state_machine = raft.state_machine,
                                            .jitter_seed = actors::random_seed(),
                                            .watchers = &watchers,
                                            .catalog_followers = &catalog_followers,
                                            .access = access,
                                            .shared = shared.back(),
                                            .overviews = overviews,
                                            .lists = lists};
    readers.push_back({actors::reads::spawn_kv_shard(*system, *thread, needs),
                       actors::reads::spawn_catalog(*system, *thread, needs),
                       actors::reads::spawn_state_reader(*system, *thread, needs)});
  }
}

void node::parts::start_autopilot() {
  actors::autopilot::autopilot_needs needs;
  needs.self = id;
  needs.raft_peer = raft.peer;
  needs.reader = readers.front().state_reader;
  needs.pool = gossip->lan();
  needs.find_server = raft_peers_of(servers);
  needs.unix_now_ns = actors::unix_now_ns;
  needs.first = first_autopilot(config.autopilot);
  needs.state_check_interval = config.raft.state_check_interval;
  needs.new_cluster_id = actors::random_seed() | 1U;
  autopilot = actors::autopilot::spawn_autopilot(*system, std::move(needs));
}

void node::parts::start_archives() {
  archives = actors::snapshots::spawn_archive_keeper(*system, {.machine = storage.machine,
                                                               .folder = directory->path(),
                                                               .raft_peer = raft.peer,
                                                               .leads = &leads,
                                                               .new_id = random_uuid,
                                                               .unix_now_ns = actors::unix_now_ns,
                                                               .datacenter = config.datacenter});
}

result<void> node::parts::start_snapshot_schedule() {
  const auto& wanted = config.saved_snapshots;
  if (!wanted.are_wanted())
    return {};
  auto schedule = open_schedule(wanted, directory->path(), ends->descriptor());
  if (!schedule)
    return schedule.error();
  snapshot_schedule =
      actors::snapshots::spawn_snapshot_schedule(*system, {.schedule = std::move(*schedule),
                                                           .datacenter = config.datacenter,
                                                           .machine = storage.machine,
                                                           .raft_peer = raft.peer,
                                                           .unix_now_ns = actors::unix_now_ns,
                                                           .end = ends});
  return {};
}

actors::router::other_servers node::parts::other_servers() const {
  actors::router::other_servers others;
  others.find = [known =
                     servers](const std::string& server) -> std::optional<actors::router_actor> {
    const auto found = known->find({server});
    return found ? std::optional(found->router) : std::nullopt;
  };
  others.ids = [known = servers, own = config.datacenter] {
    std::vector<std::string> ids;
    for (const auto all = known->all(); const auto& [server, link] : *all) {
      if (link.server.datacenter() == own)
        ids.push_back(server.value);
    }
    return ids;
  };
  others.ever_knew_any = [known = servers] { return known->ever_knew_any(); };
  if (!config.server)
    others.pool_members = [pools = gossip.get()] { return pools->lan_members(); };
  if (!gossip->wan())
    return others;
  others.of =
      [known = datacenters](const std::string& name) -> std::optional<std::vector<std::string>> {
    const auto all = known->load();
    const auto* found = all->find(name);
    return found ? std::optional(found->ids) : std::nullopt;
  };
  others.datacenters = [known = datacenters, own = config.datacenter] {
    std::vector<std::string> names;
    for (const auto all = known->load(); const auto& one : all->datacenters)
      names.push_back(one.name);
    return names.empty() ? std::vector{own} : names;
  };
  return others;
}

namespace {

void publish_facts(const agent_config& config, const std::string& id) {
  auto& facts = actors::process_facts();
  const auto& policy = config.default_intention_policy;
  facts.id.store(std::make_shared<const std::string>(id));
  facts.intentions_allow_by_default =
      policy.empty() ? !config.acl.enabled || config.acl.default_policy == "allow"
                     : policy == "allow";
}

}  // namespace

void node::parts::start_routers() {
  publish_facts(config, id);
  const auto signing = std::make_shared<actors::signing_limit>();
  for (std::size_t i = 0; i < threads.size(); ++i) {
    actors::router::router_needs needs;
    needs.datacenter = config.datacenter;
    needs.connect_enabled = config.connect_enabled;
    needs.others = other_servers();
    needs.random_seed = actors::random_seed();
    needs.new_id = random_uuid;
    needs.hold_timeout = config.rpc_hold_timeout;
    needs.calls = calls;
    if (config.server) {
      needs.kv_shard = readers[i].kv_shard;
      needs.catalog = readers[i].catalog;
      needs.state_reader = readers[i].state_reader;
      needs.raft_peer = raft.peer;
      needs.session_keeper = caf::actor_cast<caf::actor>(sessions);
      needs.coordinates = caf::actor_cast<caf::actor>(coordinates);
      needs.pools = caf::actor_cast<caf::actor>(pools);
      needs.leads = &leads;
      needs.limits = limits;
      needs.searches_for_relays = i == 0;
      needs.signing = signing;
      needs.autopilot = caf::actor_cast<caf::actor>(autopilot);
      needs.archives = caf::actor_cast<caf::actor>(archives);
      if (config.enrollment.gives_certificates())
        needs.enrollment = [this] { return enrollment_terms(); };
      give_access(needs, *threads[i]);
    } else {
      needs.agent_token = [own = tokens] { return own_token(*own); };
    }
    routers.push_back(actors::router::spawn_router(*system, *threads[i], needs));
    needs.others.ever_knew_any = {};
    own_routers.push_back(
        config.server ? routers.back()
                      : actors::router::spawn_router(*system, *threads[i], std::move(needs)));
  }
}

// Other servers and client agents reach this one by its links from here on.
result<void> node::parts::start_links() {
  actors::link::peer_links_needs needs;
  needs.own.set_node_id(id);
  needs.own.set_node(config.node_name);
  needs.own.set_datacenter(config.datacenter);
  needs.own.set_server(config.server);
  if (config.server)
    needs.listen = {config.addresses.bind, static_cast<std::uint16_t>(config.ports.server)};
  needs.dial_from = config.addresses.bind;
  needs.directory = servers;
  for (std::size_t i = 0; i < threads.size(); ++i)
    needs.routers.push_back({threads[i].get(), routers[i]});
  needs.routers.push_back({control_thread.get(), routers.back()});
  needs.reserves_last_router = true;
  needs.raft_peer = raft.peer;
  if (config.server)
    needs.limits = limits;
  needs.options.request_timeout = config.limits.request_timeout;
  needs.options.greeting_timeout = config.limits.handshake_timeout;
  if (const auto most = config.limits.connections_per_node_max; most > 0)
    needs.options.inbound_per_address_max = most;
  else
    needs.options.inbound_per_address_max = needs.options.inbound_max;
  if (!config.server) {
    needs.options.pool_members = [pools = gossip.get()] { return pools->lan_members(); };
    needs.options.on_replaced =
        actors::servers::make_rejoiner(*system, gossip->lan(), needs.options.pool_members);
  }
  needs.random_seed = actors::random_seed();
  track_seen_state(needs.options);
  seal_links(needs.options);
  identify_peers(needs.options);
  auto opened = actors::link::spawn_peer_links(*system, *control_thread, std::move(needs));
  if (!opened)
    return opened.error();
  links = opened->actor;
  actors::servers::server_keeper_needs wishes;
  wishes.self = id;
  wishes.datacenter = config.datacenter;
  wishes.pool = gossip->lan();
  wishes.tell_links = [to = links](const actors::m::KnownServers& known) {
    caf::anon_send(to, known);
  };
  wishes.raft_peer = raft.peer;
  wishes.find_server = raft_peers_of(servers);
  wishes.import_snapshot = snapshot_importer(*directory, config);
  server_keeper = actors::servers::spawn_server_keeper(*system, std::move(wishes));
  return {};
}

void node::parts::start_federator() {
  if (!gossip->wan())
    return;
  federator = actors::wan::spawn_wan_federator(
      *system,
      {.datacenter = config.datacenter,
       .node = config.node_name,
       .lan = gossip->lan(),
       .wan = gossip->wan(),
       .tell_links =
           [to = links](const actors::m::KnownServers& known) { caf::anon_send(to, known); },
       .known = datacenters});
}

void node::parts::start_replicators() {
  namespace replication = actors::replication;
  caf::anon_send(peering, caf::actor_cast<caf::actor>(own_routers.front()));
  const auto between = [this](const std::string& source, const std::string& destination) {
    return replication::replicator_needs{
        .source = source,
        .destination = destination,
        .token = [own = tokens] { return own->get(actors::agent_token::replication); },
        .unix_now_ns = actors::unix_now_ns,
        .board = replication_board,
        .router = own_routers.front(),
        .raft_peer = raft.peer,
        .state_machine = raft.state_machine};
  };
  for (const auto& block : config.replicate)
    replicators.push_back(
        replication::spawn_kv_replicator(*system, between(block.from, block.to), block.prefix));
  if (is_primary())
    return;
  const auto from_primary = between(config.primary_datacenter, config.datacenter);
  replicators.push_back(replication::spawn_entry_replicator(*system, from_primary));
  if (config.connect_enabled)
    replicators.push_back(replication::spawn_authority_follower(*system, from_primary));
  if (config.acl.enabled)
    replicators.push_back(replication::spawn_acl_replicator(
        *system, from_primary, {config.acl.token_replication, acl_replication}));
}

result<void> node::parts::start_registry() {
  actors::local_registry_settings settings_of_it;
  settings_of_it.node = catalog_node(config, id);
  settings_of_it.data_dir = config.data_dir;
  settings_of_it.check_update_interval = config.checks.update_interval;
  settings_of_it.awaits_listeners = true;
  settings_of_it.random_seed = actors::random_seed();
  settings_of_it.central_service_config = config.central_service_config;
  settings_of_it.hosted_sidecars = config.hosted_sidecars;
  settings_of_it.hosted_sidecars_from_api = config.hosted_sidecars_from_api;
  settings_of_it.agent_listeners = listener_claims_of(config);
  settings_of_it.sidecar_ports = sidecar_ports_of(config.source);
  settings_of_it.expose_ports = {config.ports.expose_min, config.ports.expose_max};
  probers = std::make_unique<prober_factory>(*system, threads, cache, config, tls.checks);
  actors::local_registry_needs needs;
  needs.router = own_routers.front();
  needs.rules = check_rules_of(config);
  needs.start_prober = [this](const actors::prober_order& order) { return probers->start(order); };
  needs.unix_now_ns = actors::unix_now_ns;
  needs.cluster_nodes = [pools_of_it = gossip.get()] { return pools_of_it->lan_members(); };
  needs.access = registry_access ? registry_access : access;
  needs.tokens = tokens;
  services = needs.services;
  needs.is_local_address = may_be_local_address;
  needs.on_proxies = proxy_reporter(mesh);
  registry = actors::spawn_local_registry(*system, std::move(settings_of_it), std::move(needs));
  return {};
}

void node::parts::start_events() {
  actors::events::event_needs needs{.node = config.node_name,
                                    .router = routers.front(),
                                    .registry = registry,
                                    .pool = gossip->lan(),
                                    .new_id = random_uuid,
                                    .random_seed = actors::random_seed(),
                                    .access = access};
  if (!config.disable_remote_exec) {
    jobs =
        std::make_unique<actors::remote_exec::remote_executor>(*threads.front(), config.node_name);
    needs.run_job = [to = jobs.get()](std::string payload) { to->run(std::move(payload)); };
  }
  events = actors::events::spawn_events(*system, std::move(needs));
}

void node::parts::start_restorer() {
  restorer = actors::snapshots::spawn_state_restorer(*system, {.router = routers.front(),
                                                               .new_id = random_uuid,
                                                               .unix_now_ns = actors::unix_now_ns,
                                                               .data_dir = directory->path(),
                                                               .datacenter = config.datacenter});
}

void node::parts::start_leaves() {
  actors::leaves::leaf_keeper_needs needs;
  needs.router = own_routers.front();
  needs.random_seed = actors::random_seed();
  needs.access = access;
  if (config.enrollment.wanted)
    needs.own = enrollment_request(config);
  if (config.enrollment.gives_certificates())
    needs.keep = [to = keeper](actors::m::OwnCredentials credentials) {
      caf::anon_send(to, std::move(credentials));
    };
  leaves = actors::leaves::spawn_leaf_keeper(*system, std::move(needs));
}

// What this node tells of itself.
result<void> node::parts::start_self() {
  if (config.coordinates_enabled)
    coordinate_sender = actors::coordinates::spawn_coordinate_sender(
        *system,
        {.node = config.node_name,
         .lan = gossip->lan(),
         .router = own_routers.front(),
         .pool_members = [pools_of_it = gossip.get()] { return pools_of_it->lan_members(); },
         .random_seed = actors::random_seed()});
  actors::agent_self_needs needs{self_description(config, id), raft.peer, registry, gossip->lan(),
                                 gossip->wan()};
  if (auto given = give_telemetry(needs); !given)
    return given;
  needs.access = access;
  needs.reloaded = reloaded_self;
  self = actors::spawn_agent_self(*system, std::move(needs));
  return {};
}

void node::parts::start_leader_duties() {
  actors::leader_duties_settings settings_of_it;
  settings_of_it.self = catalog_node(config, id);
  settings_of_it.connect_enabled = config.connect_enabled;
  settings_of_it.ca_cluster_id = config.connect_cluster_id;
  settings_of_it.ca_settings = config.connect_ca;
  settings_of_it.signs_nodes = config.enrollment.gives_certificates();
  settings_of_it.is_secondary = !is_primary();
  settings_of_it.access_control = config.acl.enabled;
  if (is_primary())
    settings_of_it.initial_management = config.acl.initial_management;
  if (is_primary())
    settings_of_it.bootstrap_entries = config.bootstrap_entries;
  settings_of_it.hearing.silence_is_absence = config.reconnect_timeout;
  // Servers that start from a snapshot may meet each other long before its agents find them.
  if (auto& hearing = settings_of_it.hearing; !config.snapshot_digest.empty())
    hearing.silence_max = hearing.silence_after_meeting = hearing.silence_after_restore;
  duties = actors::spawn_leader_duties(
      *system, std::move(settings_of_it),
      {raft.peer, routers.front(), self, [] { return actors::unix_now_ns() / 1'000'000'000; },
       gossip->lan(), raft.state_machine,
       [path = directory->path()] { return load_local_ca(path); }, reloaded_duties});
}

// What the configuration names is registered before the first request is answered.
result<void> node::parts::register_configured() {
  caf::scoped_actor asking{*system};
  result<void> outcome;
  asking->request(registry, registration_timeout, actors::as_this_node(definitions_of(config)))
      .receive([](const actors::m::Done&) {},
               [&](const caf::error& why) { outcome = actors::from_caf(why); });
  return outcome;
}

// What a reload changes while the agent runs; any thread.
void node::parts::apply(const agent_config& wanted) const {
  const auto& given = wanted.limits;
  snapshots->store(std::make_shared<actors::raft::snapshot_rules>(wanted.raft.snapshots));
  naming->store(std::make_shared<actors::metrics_naming>(
      metrics_naming(config.telemetry, wanted.telemetry.prefix_filter)));
  limits->set(given.mode, given.read_rate, given.write_rate);
  calls->set(given.calls_rate, static_cast<double>(given.calls_burst));
  connections_per_client_max.set(static_cast<int>(given.connections_per_client_max));
  reload_tokens(*tokens, wanted);
  watches->replace(wanted.watches);
}

// To the actors that were given these settings at their start.
void node::parts::publish_reload(const agent_config& in_effect) {
  reloaded_self->store(std::make_shared<messages::AgentSelf>(self_description(in_effect, id)));
  auto for_leader = std::make_shared<actors::reloaded_duties>();
  for_leader->self = catalog_node(in_effect, id);
  if (is_primary())
    for_leader->bootstrap_entries = in_effect.bootstrap_entries;
  reloaded_duties->store(std::move(for_leader));
  // With a DNS listener, invalid settings have already failed the reload.
  if (auto answers = dns_settings_of(in_effect))
    resolvers.publish(*std::move(answers));
  else
    actors::log::warn("agent: DNS over gRPC keeps its settings: {}", answers.error().detail);
}

void node::parts::start_keeper(std::function<messages::result<void>()> on_leave) {
  watches = std::make_unique<actors::watches::watches>(*threads.front());
  apply(config);
  const auto on_reload = [this, leader = duties](const agent_config& wanted) {
    apply(wanted);
    publish_reload(after_reload(config, wanted));
    if (leader)
      caf::anon_send(leader, messages::DutyTick{});
  };
  keeper = spawn_node_keeper(
      *system, {.config = config,
                .registry = registry,
                .apply = on_reload,
                .load_tls = [this](const agent_config& wanted) { return load_tls(wanted); },
                .keep = [this](const actors::m::OwnCredentials& credentials,
                               const agent_config& current) { keep(credentials, current); },
                .on_leave = std::move(on_leave),
                .access = access});
}

result<void> node::parts::start_http() {
  auto opened =
      http_front::open(*system, config,
                       {&threads, routers, registry, self, keeper, cache, pools, events, leaves,
                        connections_per_client_max, access, tokens, tls.https, shared, restorer,
                        directory->path(), mesh->load()->configs, xds, services});
  if (!opened)
    return opened.error();
  http = std::move(*opened);
  watches->begin(http->own_api());
  if (jobs)
    jobs->begin(http->own_calls(tokens));
  return {};
}

result<void> node::parts::start_dns() {
  auto names = dns_front::open(*system, config,
                               {&threads, routers, cache, tokens, tls.dns, &resolvers, access});
  if (!names)
    return names.error();
  dns = std::move(*names);
  messages::RegistryTick opened;  // DNS is the last listener
  opened.set_listeners_opened(true);
  caf::anon_send(registry, std::move(opened));
  return {};
}

}  // namespace troupe::agent
