// Starts the actors that only a server has.
#include <sstream>
#include <utility>

#include <caf/send.hpp>
#include <fmt/format.h>

#include "actors/blocking_query/list_cache.hpp"
#include "actors/catalog/kept_overviews.hpp"
#include "actors/cluster/autopilot/autopilot_actor.hpp"
#include "actors/cluster/leader/leader_duties_actor.hpp"
#include "actors/cluster/snapshots/archive_keeper_actor.hpp"
#include "actors/cluster/snapshots/snapshot_schedule_actor.hpp"
#include "actors/gossip_member/coordinates/coordinate_batcher_actor.hpp"
#include "actors/kv_shard/key_expirer_actor.hpp"
#include "actors/rpc/transport/link_directory.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/session/session_keeper_actor.hpp"
#include "actors/system/failed_sync.hpp"
#include "actors/system/text_file.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/enrollment/local_ca.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "deploy/agent/node/seen_state_files.hpp"
#include "deploy/agent/node/snapshot_stores.hpp"
#include "messages/network/host_port.hpp"
#include "messages/version.hpp"

namespace troupe::agent {

using messages::result;

namespace {

std::string server_address(const agent_config& config) {
  return messages::host_port(config.advertise_addr, std::to_string(config.ports.server));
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
  options.election_timeout_min = config.election_timeout();
  options.election_timeout_max = 2 * config.election_timeout();
  // Heartbeats are most of an idle server's work. Autopilot's last_contact_threshold needs one in
  // 100 ms.
  options.heartbeat_interval = std::min<std::chrono::nanoseconds>(config.heartbeat_timeout() / 5,
                                                                  std::chrono::milliseconds{100});
  return options;
}

messages::AutopilotConfiguration first_autopilot(const autopilot_block& options) {
  messages::AutopilotConfiguration first;
  first.set_cleanup_dead_servers(options.cleanup_dead_servers);
  first.set_last_contact_threshold(options.last_contact_threshold.count());
  first.set_max_trailing_logs(options.max_trailing_logs);
  first.set_min_quorum(static_cast<std::uint32_t>(options.min_quorum));
  first.set_server_stabilization_time(options.server_stabilization_time.count());
  first.set_redundancy_zone_tag(options.redundancy_zone_tag);
  first.set_disable_upgrade_migration(options.disable_upgrade_migration);
  first.set_upgrade_version_tag(options.upgrade_version_tag);
  return first;
}

}  // namespace

result<void> server_actors::start() {
  if (auto started = start_raft(); !started)
    return started;
  start_readers();
  actors::autopilot::start(host.context,
                           {readers.front().state_reader, first_autopilot(config.autopilot),
                            config.state_check_interval});
  start_node_excluder();
  start_check_coordinator();
  actors::snapshots::start_archives(host.context, data.directory->path());
  if (config.drill.empty())
    start_peering();
  return start_snapshot_schedule();
}

void server_actors::apply(const agent_config& wanted) const {
  const auto limit = [](std::int64_t given) {
    return given > 0 ? static_cast<std::uint64_t>(given) : actors::state_space::unlimited;
  };
  snapshots->store(std::make_shared<actors::raft::snapshot_rules>(wanted.raft_snapshots()));
  auto& space = view.leads.space();
  space.configured_limit = limit(std::int64_t{wanted.limits.state_size_mb} << 20U);
  space.instances_per_service = limit(wanted.limits.instances_per_service);
}

result<void> server_actors::start_raft() {
  actors::raft::raft_settings needs;
  needs.storage = data.storage;
  needs.data_dir = data.directory->path();
  needs.options = raft_options_of(config, data.id);
  data.give_cluster(needs);
  needs.options.served_newer_state = has_served_newer_state(data.directory->path());
  if (security.state_access)
    needs.access_changed = [known = security.state_access] { known->changed(); };
  needs.send_to_server = actors::link::raft_sender(view.servers);
  apply(config);
  needs.rules = snapshots;
  raft_threads = std::make_unique<actors::raft::raft_threads>(*host.system);
  needs.threads = raft_threads.get();
  auto group = actors::raft::start(host.context, std::move(needs));
  if (!group)
    return group.error();
  raft = std::move(*group);
  host.context.raft_peer = raft.peer;
  host.context.state_machine = raft.state_machine;
  sessions = std::make_shared<actors::session::shared_session_core>();
  actors::session::start(host.context, {config.session_ttl_min, raft_threads.get(), sessions});
  actors::expiry::start(host.context);
  return {};
}

void server_actors::start_readers() {
  actors::coordinates::start_batcher(host.context);
  const auto overviews = std::make_shared<actors::reads::kept_overviews>();
  const auto lists = std::make_shared<actors::reads::list_cache>();
  actors::reads::sweep_periodically(*host.threads.front(), lists, data.storage.machine->state());
  for (auto& thread : host.threads) {
    shared.push_back(std::make_shared<actors::shared_answers>());
    readers.push_back(
        actors::reads::start(host.context.on(*thread), {shared.back(), overviews, lists}));
  }
}

result<void> server_actors::start_snapshot_schedule() {
  const auto& wanted = config.saved_snapshots;
  if (!wanted.are_wanted())
    return {};
  auto schedule = open_schedule(wanted, data.directory->path(), host.ends->descriptor());
  if (!schedule)
    return schedule.error();
  actors::snapshots::start_schedule(host.context, {std::move(*schedule), host.ends});
  return {};
}

void rpc_actors::start_federator() {
  if (!members.gossip->wan())
    return;
  const auto file = data.directory->path() / "datacenters";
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
  view.datacenters->store(before);
  const auto save = [file](const std::set<std::string>& names) {
    const auto saved = actors::exit_if_sync_failed(
        storage::write_durably(file, fmt::format("{}\n", fmt::join(names, "\n"))));
    if (!saved)
      actors::log::warn("wan: failed to save the datacenters, will retry: {}",
                        saved.error().detail);
    return saved.has_value();
  };
  actors::wan::start(host.context, {.serves_consul = config.serve_consul,
                                    .wan = members.gossip->wan(),
                                    .links = links,
                                    .known = view.datacenters,
                                    .saved = before->unseen,
                                    .saved_lifetime = config.reconnect_timeout_wan,
                                    .save = save});
}

void server_actors::start_replicators() {
  namespace replication = actors::replication;
  if (peering)
    caf::anon_send(peering, caf::actor_cast<caf::actor>(host.context.router));
  const auto between = [&](const std::string& source, const std::string& destination) {
    return replication::replicator_settings{
        .source = source,
        .destination = destination,
        .token = [own = security.tokens] { return own->get(actors::agent_token::replication); },
        .board = replication_board};
  };
  for (const auto& block : config.replications)
    replication::start_kv_replicator(host.context, between(block.from, block.to), block.prefix);
  if (data.is_primary())
    return;
  const auto from_primary = between(config.primary_datacenter, config.datacenter);
  replication::start_entry_replicator(host.context, from_primary);
  if (config.connect.enabled)
    replication::start_authority_follower(host.context, from_primary);
  if (config.acl.enabled)
    replication::start_acl_replicator(host.context, from_primary,
                                      {config.token_replication, acl_replication});
}

void server_actors::start_leader_duties() {
  actors::leader_duties_settings settings_of_it;
  settings_of_it.self = catalog_node(config, data.id);
  settings_of_it.connect_enabled = config.connect.enabled;
  settings_of_it.ca_cluster_id = config.connect_cluster_id;
  settings_of_it.ca_settings = config.connect_ca;
  settings_of_it.signs_nodes = config.enrollment.gives_certificates();
  settings_of_it.is_secondary = !data.is_primary();
  settings_of_it.access_control = config.acl.enabled;
  if (data.is_primary())
    settings_of_it.initial_management = config.acl.tokens.initial_management;
  if (data.is_primary())
    settings_of_it.bootstrap_entries = config.bootstrap_entries;
  settings_of_it.members.keeps_saved_health = !config.drill.empty();
  settings_of_it.members.is_foreign = [known = view.nodes](const std::string& node) {
    return known->is_foreign(node);
  };
  settings_of_it.members.consul_verdicts = view.consul_verdicts;
  settings_of_it.members.hearing.silence_is_absence = config.reconnect_timeout;
  // Servers that start from a snapshot may meet each other long before its agents find them.
  if (auto& hearing = settings_of_it.members.hearing; !config.snapshot_digest.empty())
    hearing.silence_max = hearing.silence_after_meeting = hearing.silence_after_restore;
  settings_of_it.local_ca = [path = data.directory->path()] { return load_local_ca(path); };
  duties = actors::start_leader_duties(host.context, std::move(settings_of_it));
}

}  // namespace troupe::agent
