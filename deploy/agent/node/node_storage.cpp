// How a node opens its data directory, and a server its log and state.
#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "actors/rpc/transport/peer_link_actor.hpp"
#include "actors/runtime/fatal.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/crash/saved_reports.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"
#include "deploy/agent/node/bootstrap_snapshot.hpp"
#include "deploy/agent/node/consul_state.hpp"
#include "deploy/agent/node/copy_check.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "deploy/agent/node/peers_file.hpp"
#include "deploy/agent/node/restart.hpp"
#include "messages/network/host_port.hpp"
#include "storage/data_dir/damaged_files.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/data_dir/disk_reserve.hpp"
#include "storage/data_dir/quorum_recovery.hpp"
#include "storage/data_dir/remedy.hpp"
#include "storage/data_dir/server_storage.hpp"

namespace troupe::agent {

namespace fs = std::filesystem;
using messages::result;

namespace {

constexpr auto yield_marker = "yield-requested";

void store_identity(const storage::data_directory& directory,
                    const storage::cluster_identity& identity) {
  const auto saved = storage::process_disk_reserve().retry_while_full(
      [&] { return storage::write_cluster_identity(directory.cluster_identity(), identity); });
  if (!saved)
    actors::fatal("failed to save the cluster ID: " + storage::remedy_while_running(saved.error()));
}

// A copy of the only voter leads without a recovery. On another host it counts as one, so that
// agents follow it only if the original has stopped.
result<void> recover_if_moved(const storage::data_directory& directory,
                              storage::server_storage& server, const agent_config& config,
                              const std::string& id) {
  if (server.identity.id == 0 || server.identity.has_other_voters)
    return {};
  auto configuration = storage::latest_configuration(server);
  auto& servers = *configuration.mutable_servers();
  const auto own = std::ranges::find(servers, id, &messages::RaftServer::id);
  if (own == servers.end() || own->non_voter() ||
      std::ranges::count(servers, false, &messages::RaftServer::non_voter) != 1 ||
      messages::cut_port(own->address()).host == config.advertise_addr)
    return {};
  actors::log::warn("raft: the only voter has moved from {}; this counts as a recovery",
                    own->address());
  own->set_address(messages::host_port(config.advertise_addr, std::to_string(config.ports.server)));
  return storage::recover_quorum(directory, server, std::move(configuration),
                                 actors::unix_now_ns() / 1'000'000);
}

}  // namespace

result<void> node_data::open_data(const node_security& security) {
  fs::path path = config.data_dir;
  if (config.data_dir.empty()) {
    auto made =
        config.dev ? development_directory::make_or_resume() : development_directory::make(false);
    if (!made)
      return made.error();
    temporary = std::move(*made);
    path = temporary->path();
  }
  auto opened = storage::data_directory::open(path);
  if (!opened)
    return opened.error();
  directory.emplace(std::move(*opened));
  actors::crash::save_reports_in(path);
  actors::crash::log_new_reports();
  auto kept_id = node_id(config, path);
  if (!kept_id)
    return kept_id.error();
  id = std::move(*kept_id);
  return config.server ? open_state(security) : result<void>();
}

result<void> node_data::refuse_copy(const storage::server_storage& server,
                                    const node_security& security) {
  actors::link::link_options options;
  security.seal_links(options);
  actors::link::dial_plan plan;
  plan.from_address = config.bind_addr;
  plan.own.set_node_id(id);
  plan.own.set_gossip_address(gossip_address());
  plan.make_stream =
      options.stream_to ? options.stream_to(config.datacenter) : options.dialled_stream;
  const auto host = std::string(messages::cut_port(plan.own.gossip_address()).host);
  copies = std::make_shared<copy_check>(
      *directory, messages::host_port(host, std::to_string(config.ports.server)), std::move(plan));
  return copies->at_start(server, [this, &security] { return security.load_tls(config); });
}

result<void> node_data::open_state(const node_security& security) {
  const auto& snapshot = config.source.bootstrap_snapshot().path();
  if (auto fits = check_consul_state(directory->path(), comparable_snapshot(config)); !fits)
    return fits;
  if (auto yielded = finish_yield(); !yielded)
    return yielded;
  auto opened = open_or_import(*directory, config, id);
  if (!opened)
    return opened.error();
  // A start that has failed leaves an empty log behind.
  if (auto done = snapshot.empty() ? check_consul_state(directory->path(), {}, opened->is_new)
                                   : set_consul_state_aside(directory->path());
      !done)
    return done;
  for (const auto& warning : opened->warnings)
    actors::log::warn("storage: {}", warning);
  const auto& report = opened->machine->report();
  if (report.rebuilt && report.restored_from.index.value > 0)
    actors::log::info(
        "storage: rebuilding the state from the snapshot at index {} and the Raft log after it",
        report.restored_from.index.value);
  if (auto own = temporary ? result<void>() : refuse_copy(*opened, security); !own)
    return own;
  if (auto recovered = recover_from_peers_file(*directory, *opened, id); !recovered)
    return recovered;
  if (auto moved = recover_if_moved(*directory, *opened, config, id); !moved)
    return moved;
  actors::process_metrics()
      .gauge({"storage.damaged_copies"},
             "Quarantined directories under damaged/ in the data directory.")
      .set(static_cast<double>(storage::count_damaged_copies(*directory)));
  storage = {opened->log, opened->machine};
  cluster = opened->identity;
  last_write_ms = static_cast<std::uint64_t>(storage::last_write_ms(storage.log->view()));
  // Until the cluster monitor has looked for a later recovery.
  view.leads.set_abstains(cluster.has_other_voters && storage.log->view().last_index().value > 0);
  if (!temporary)
    storage::process_disk_reserve().open(directory->path());
  is_new_server = opened->is_new;
  return {};
}

void node_data::give_cluster(actors::raft::raft_settings& needs) const {
  needs.identity = cluster;
  // With an ID from its first message on, no server of another cluster mistakes it for a peer.
  if (is_new_server && config.bootstrap && !defers_bootstrap())
    needs.identity.id = actors::random_seed() | 1U;
  else if (storage.log->view().last_index().value == 0)
    needs.options.configuration.Clear();
  needs.save_identity = [this](const storage::cluster_identity& identity) {
    store_identity(*directory, identity);
  };
  needs.refetch = [this](const std::string& reason) { refetch(reason, std::nullopt); };
}

// The identity goes last: the former data must never appear under it.
void node_data::refetch(const std::string& reason,
                        std::optional<messages::history_id> successor) const {
  actors::log::error("raft: {}; restarting to refetch the data from the leader", reason);
  if (const auto requested = storage::request_refetch(*directory, reason); !requested)
    actors::fatal(reason + ", and " + storage::remedy_while_running(requested.error()));
  if (successor)
    store_identity(*directory, {.id = successor->cluster,
                                .generation = static_cast<std::uint32_t>(successor->generation),
                                .has_other_voters = true});
  restart_process();
}

void node_data::yield(const std::string& address) const {
  if (const auto written = storage::write_durably(directory->path() / yield_marker, address);
      !written)
    actors::fatal("failed to join another cluster: " +
                  storage::remedy_while_running(written.error()));
  restart_process();
}

// The marker goes last, so that a crash in between repeats the whole step.
result<void> node_data::finish_yield() {
  if (!may_yield(config))
    return {};
  const auto& at = *directory;
  const auto address = storage::read_if_present(at.path() / yield_marker);
  if (!address)
    return address.error();
  if (address->empty())
    return {};
  yielded_to = *address;
  const auto kept = storage::set_aside(
      at,
      {at.state_marker(), at.state(), at.snapshots(), at.log(), at.cluster_identity(),
       at.path() / "seen-state", at.path() / "seen-state.newer", at.path() / yield_marker},
      "this -dev server has joined the cluster of " + yielded_to);
  return kept ? result<void>() : kept.error();
}

bool node_data::defers_bootstrap() const {
  const bool joins = !config.retry_join.empty() && !config.source.has_bootstrap();
  return may_yield(config) && config.bootstrap && (joins || !yielded_to.empty());
}

}  // namespace troupe::agent
