#include "deploy/agent/node/bootstrap_snapshot.hpp"

#include <cstddef>
#include <filesystem>
#include <system_error>

#include <fmt/core.h>

#include "actors/cluster/snapshots/restore_source.hpp"
#include "actors/cluster/snapshots/snapshot_filter.hpp"
#include "actors/raft_peer/raft_metrics.hpp"
#include "actors/runtime/fatal.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/node/restart.hpp"
#include "messages/error_reason.hpp"
#include "messages/network/host_port.hpp"
#include "storage/consul_snapshot/convert.hpp"
#include "storage/data_dir/snapshot_import.hpp"

namespace troupe::agent {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

struct first_snapshot {
  actors::snapshots::restore_source source;
  bool is_of_consul = false;
};

result<first_snapshot> open_bootstrap_snapshot(const storage::data_directory& directory,
                                               agent_config& config) {
  constexpr std::size_t digest_digits = 16;
  const auto& given = config.source.bootstrap_snapshot();
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(given.path(), ignored))  // it is read several times
    return failure{errc::bad_request,
                   "bootstrap_snapshot: " + given.path() + " is missing, or not a regular file"};
  actors::snapshots::snapshot_filter filter{.scratch = directory.path()};
  if (!given.filter().empty())
    filter.command = actors::snapshots::shell_command(given.filter());
  const auto plain = actors::snapshots::decrypt_snapshot(filter, given.path(), "-snapshot-filter");
  if (!plain)
    return with_detail(plain.error(), fmt::format("bootstrap_snapshot: {}: {}", given.path(),
                                                  plain.error().detail));
  const auto path = *plain ? (*plain)->path() : std::filesystem::path(given.path());
  auto source = actors::snapshots::open_restore_source(
      path, {.scratch = directory.path(),
             .unix_now_ns = actors::unix_now_ns(),
             .datacenter = config.datacenter,
             .from_datacenter = given.from_datacenter(),
             .accepted_losses = {given.accept_loss().begin(), given.accept_loss().end()}});
  if (!source) {
    const auto& why = source.error();
    return with_detail(
        why, fmt::format("bootstrap_snapshot: {}: {}{}", given.path(), why.detail,
                         why.reason == messages::error_reason::unreadable_snapshot
                             ? ""
                             : "\nAt a start, set bootstrap_snapshot.from_datacenter to the "
                               "snapshot's datacenter, or list the IDs in "
                               "bootstrap_snapshot.accept_loss, instead of those flags."));
  }
  const auto digest = storage::file_digest(given.path());
  if (!digest)
    return digest.error();
  config.snapshot_digest = digest->substr(0, digest_digits);
  return first_snapshot{*std::move(source), storage::consul::is_snapshot(path)};
}

result<storage::server_storage> import_and_open(const storage::data_directory& directory,
                                                const first_snapshot& snapshot,
                                                const agent_config& config, const std::string& id) {
  auto& file = *snapshot.source.file;
  actors::log::info("snapshots: importing the snapshot of index {}", file.facts().index());
  messages::RaftServer self;
  self.set_id(id);
  self.set_node(config.node_name);
  self.set_address(messages::host_port(config.advertise_addr, std::to_string(config.ports.server)));
  auto done = storage::request_import(directory);
  if (done)
    done = storage::import_snapshot(directory, file,
                                    {.id = actors::random_seed() | 1U, .only_voter = self},
                                    actors::unix_now_ns(), snapshot.is_of_consul);
  if (!done)
    return failure{done.error().code, "bootstrap_snapshot: " + done.error().detail};
  return storage::open_server_storage(directory);
}

}  // namespace

result<storage::server_storage> open_or_import(const storage::data_directory& directory,
                                               agent_config& config, const std::string& id) {
  const bool has_snapshot = !config.source.bootstrap_snapshot().path().empty();
  const auto is_chosen = storage::reset_pending_import(directory);
  if (!is_chosen)
    return is_chosen.error();
  if (*is_chosen && !has_snapshot)
    return failure{errc::conflict,
                   "the import of a snapshot was interrupted: start with -bootstrap-snapshot "
                   "again, or delete import-requested in " +
                       directory.path().string() + " to start without data"};
  const auto began = actors::steady_now();
  auto opened = storage::open_server_storage(directory);
  if (opened && opened->machine->report().restored_from.index.value != 0)
    actors::raft::record_restore(actors::process_metrics(), actors::steady_now() - began);
  if (!opened || !has_snapshot)
    return opened;
  if (!opened->is_new) {
    actors::log::warn(
        "snapshots: ignoring bootstrap_snapshot, because this server already belongs to a cluster; "
        "remove the setting");
    return opened;
  }
  const bool imports = *is_chosen || config.bootstrap;
  if (!imports && config.bootstrap_expect == 0)
    return failure{errc::bad_request,
                   "'bootstrap_snapshot' requires 'bootstrap_expect' or 'bootstrap'; remove it to "
                   "join an existing cluster"};
  const auto source = open_bootstrap_snapshot(directory, config);
  if (!source)
    return source.error();
  if (imports) {
    *opened = {};
    return import_and_open(directory, *source, config, id);
  }
  actors::log::info(
      "snapshots: verified bootstrap_snapshot; it is imported if {} servers meet and none of them "
      "belongs to a cluster",
      config.bootstrap_expect);
  return opened;
}

std::function<void()> snapshot_importer(const storage::data_directory& directory,
                                        const agent_config& config) {
  if (config.snapshot_digest.empty())
    return {};
  return [&directory] {
    actors::log::info("snapshots: restarting to import bootstrap_snapshot");
    if (const auto requested = storage::request_import(directory); !requested)
      actors::fatal("bootstrap_snapshot: " + requested.error().detail);
    restart_process();
  };
}

}  // namespace troupe::agent
