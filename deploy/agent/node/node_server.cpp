// Starts the actors that only a server has.
#include <sstream>
#include <utility>

#include <caf/send.hpp>
#include <fmt/format.h>

#include "actors/blocking_query/list_cache.hpp"
#include "actors/catalog/catalog_actor.hpp"
#include "actors/catalog/kept_overviews.hpp"
#include "actors/cluster/autopilot/autopilot_actor.hpp"
#include "actors/cluster/leader/leader_duties_actor.hpp"
#include "actors/cluster/snapshots/archive_keeper_actor.hpp"
#include "actors/cluster/snapshots/snapshot_schedule_actor.hpp"
#include "actors/gossip_member/coordinates/coordinate_batcher_actor.hpp"
#include "actors/kv_shard/key_expirer_actor.hpp"
#include "actors/kv_shard/kv_shard_actor.hpp"
#include "actors/rpc/transport/link_directory.hpp"
#include "actors/runtime/failed_sync.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/runtime/text_file.hpp"
#include "actors/session/session_keeper_actor.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/enrollment/local_ca.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "deploy/agent/node/snapshot_stores.hpp"
#include "messages/network/host_port.hpp"
#include "messages/version.hpp"

namespace troupe::agent {

using messages::result;

namespace {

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
  needs.find_server = raft_peer_finder();
  snapshots->store(std::make_shared<actors::raft::snapshot_rules>(config.raft.snapshots));
  needs.rules = snapshots;
  raft_threads = std::make_unique<actors::raft::raft_threads>(*system);
  needs.threads = raft_threads.get();
  auto group = actors::raft::spawn_raft_group(*system, std::move(needs));
  if (!group)
    return group.error();
  raft = std::move(*group);
  supervisor.own(raft.state_machine);
  supervisor.own(raft.log_writer);
  supervisor.own(raft.peer);
  sessions = supervisor.own(
      actors::session::spawn_session_keeper(*system, {.state = &storage.machine->state(),
                                                      .raft_peer = raft.peer,
                                                      .state_machine = raft.state_machine,
                                                      .new_id = random_uuid,
                                                      .ttl_min = config.session_ttl_min,
                                                      .threads = raft_threads.get()}));
  supervisor.own(actors::expiry::spawn_key_expirer(*system, {.state = &storage.machine->state(),
                                                             .raft_peer = raft.peer,
                                                             .state_machine = raft.state_machine,
                                                             .unix_now_ns = actors::unix_now_ns}));
  return {};
}

void node::parts::start_readers() {
  coordinates = supervisor.own(
      actors::coordinates::spawn_coordinate_batcher(*system, {.raft_peer = raft.peer}));
  const auto overviews = std::make_shared<actors::reads::kept_overviews>();
  const auto lists = std::make_shared<actors::reads::list_cache>();
  actors::reads::sweep_periodically(*threads.front(), lists, storage.machine->state());
  for (auto& thread : threads) {
    shared.push_back(std::make_shared<actors::shared_answers>());
    const auto router = std::make_shared<actors::latest<caf::weak_actor_ptr>>();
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
                                            .lists = lists,
                                            .router = router};
    readers.push_back({supervisor.own(actors::reads::spawn_kv_shard(*system, *thread, needs)),
                       supervisor.own(actors::reads::spawn_catalog(*system, *thread, needs)),
                       supervisor.own(actors::reads::spawn_state_reader(*system, *thread, needs)),
                       router});
  }
}

void node::parts::start_autopilot() {
  actors::autopilot::autopilot_needs needs;
  needs.self = id;
  needs.raft_peer = raft.peer;
  needs.reader = readers.front().state_reader;
  needs.pool = gossip->lan();
  needs.find_server = raft_peer_finder();
  needs.unix_now_ns = actors::unix_now_ns;
  needs.first = first_autopilot(config.autopilot);
  needs.state_check_interval = config.raft.state_check_interval;
  needs.new_cluster_id = actors::random_seed() | 1U;
  autopilot = supervisor.own(actors::autopilot::spawn_autopilot(*system, std::move(needs)));
}

void node::parts::start_archives() {
  archives = supervisor.own(
      actors::snapshots::spawn_archive_keeper(*system, {.machine = storage.machine,
                                                        .folder = directory->path(),
                                                        .raft_peer = raft.peer,
                                                        .leads = &leads,
                                                        .new_id = random_uuid,
                                                        .unix_now_ns = actors::unix_now_ns,
                                                        .datacenter = config.datacenter}));
}

result<void> node::parts::start_snapshot_schedule() {
  const auto& wanted = config.saved_snapshots;
  if (!wanted.are_wanted())
    return {};
  auto schedule = open_schedule(wanted, directory->path(), ends->descriptor());
  if (!schedule)
    return schedule.error();
  supervisor.own(
      actors::snapshots::spawn_snapshot_schedule(*system, {.schedule = std::move(*schedule),
                                                           .datacenter = config.datacenter,
                                                           .machine = storage.machine,
                                                           .raft_peer = raft.peer,
                                                           .unix_now_ns = actors::unix_now_ns,
                                                           .end = ends}));
  return {};
}

void node::parts::start_federator() {
  if (!gossip->wan())
    return;
  const auto file = directory->path() / "datacenters";
  auto text = storage::read_if_present(file);
  if (text)
    text = actors::decode_text(file.string(), *text);
  if (!text)
    actors::log::warn("wan: lookups will not name datacenters that are cut off: {}",
                      text.error().detail);
  auto before = std::make_shared<actors::wan::federation>();
  std::istringstream lines(text ? *text : "");
  for (std::string name; lines >> name;) {
    if (name != config.datacenter)
      before->unseen.push_back(name);
  }
  datacenters->store(before);
  const auto save = [file](const std::set<std::string>& names) {
    const auto saved = actors::exit_if_sync_failed(
        storage::write_durably(file, fmt::format("{}\n", fmt::join(names, "\n"))));
    if (!saved)
      actors::log::warn("wan: failed to save the datacenters, will retry: {}",
                        saved.error().detail);
    return saved.has_value();
  };
  supervisor.own(actors::wan::spawn_wan_federator(
      *system,
      {.datacenter = config.datacenter,
       .node = config.node_name,
       .lan = gossip->lan(),
       .wan = gossip->wan(),
       .tell_links =
           [to = links](const actors::m::KnownServers& known) { caf::anon_send(to, known); },
       .known = datacenters,
       .saved = before->unseen,
       .saved_lifetime = config.reconnect_timeout_wan,
       .save = save}));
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
    supervisor.own(
        replication::spawn_kv_replicator(*system, between(block.from, block.to), block.prefix));
  if (is_primary())
    return;
  const auto from_primary = between(config.primary_datacenter, config.datacenter);
  supervisor.own(replication::spawn_entry_replicator(*system, from_primary));
  if (config.connect_enabled)
    supervisor.own(replication::spawn_authority_follower(*system, from_primary));
  if (config.acl.enabled)
    supervisor.own(replication::spawn_acl_replicator(
        *system, from_primary, {config.acl.token_replication, acl_replication}));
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
  settings_of_it.keeps_saved_health = !config.drill.empty();
  settings_of_it.is_foreign = [known = nodes](const std::string& node) {
    return known->is_foreign(node);
  };
  settings_of_it.hearing.silence_is_absence = config.reconnect_timeout;
  // Servers that start from a snapshot may meet each other long before its agents find them.
  if (auto& hearing = settings_of_it.hearing; !config.snapshot_digest.empty())
    hearing.silence_max = hearing.silence_after_meeting = hearing.silence_after_restore;
  duties = supervisor.own(actors::spawn_leader_duties(
      *system, std::move(settings_of_it),
      {raft.peer, routers.front(), self, [] { return actors::unix_now_ns() / 1'000'000'000; },
       gossip->lan(), raft.state_machine,
       [path = directory->path()] { return load_local_ca(path); }, reloaded_duties, random_uuid}));
}

}  // namespace troupe::agent
