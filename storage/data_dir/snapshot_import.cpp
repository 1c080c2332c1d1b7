#include "storage/data_dir/snapshot_import.hpp"

#include <filesystem>
#include <initializer_list>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "messages/version.hpp"
#include "storage/data_dir/server_storage.hpp"
#include "storage/log_command.hpp"

namespace troupe::storage {

using messages::LogEntry;
using messages::result;

namespace {

constexpr std::uint64_t import_term = 1;
// Clients may hold indexes of writes after the snapshot, in watches and as fencing tokens.
constexpr std::uint64_t lost_writes_allowance = 100'000'000;

std::filesystem::path import_marker(const data_directory& directory) {
  return directory.path() / "import-requested";
}

result<void> remove_durably(const data_directory& directory,
                            std::initializer_list<std::filesystem::path> paths) {
  for (const auto& path : paths) {
    std::error_code error;
    std::filesystem::remove_all(path, error);
    if (error)
      return file_failure(error.value(), "removing", path);
  }
  return sync_directory(directory.path());
}

result<void> apply_unlogged(state_machine& machine, LogEntry::Kind kind, result<std::string> data) {
  if (!data)
    return data.error();
  std::vector<LogEntry> entries(1);
  auto& entry = entries.front();
  entry.set_index(machine.applied().index.value + 1);
  entry.set_term(import_term);
  entry.set_kind(kind);
  entry.set_data(*std::move(data));
  const auto applied = machine.apply(entries);
  if (!applied)
    return applied.error();
  if (const auto& error = applied->results.front().error(); !error.empty())
    return messages::failure{messages::errc::failed, error};
  return {};
}

result<void> restore_unlogged(state_machine& machine, archive_reader& file,
                              std::int64_t unix_now_ns, std::string_view id) {
  messages::Command command;
  auto& step = *command.mutable_restore();
  step.mutable_begin();
  for (std::uint64_t pieces = 0;; ++pieces) {
    step.set_id(std::string(id));
    auto applied = apply_unlogged(machine, LogEntry::COMMAND, to_log(command));
    if (!applied || step.has_finish())
      return applied;
    auto next = next_restore_step(file, pieces, unix_now_ns);
    if (!next)
      return next.error();
    step = *std::move(next);
    if (step.has_finish())
      step.mutable_finish()->set_index(step.finish().index() + lost_writes_allowance);
  }
}

result<void> start_log_after_state(const server_storage& server) {
  const auto snapshot = server.machine->take_snapshot();
  if (!snapshot)
    return snapshot.error();
  messages::HardState hard_state;
  hard_state.set_term(import_term);
  if (auto written = server.log->append({}, hard_state); !written)
    return written;
  return server.log->reset_to(snapshot->position);
}

}  // namespace

result<void> request_import(const data_directory& directory) {
  return write_durably(import_marker(directory), "The import of a snapshot has not finished.\n");
}

result<bool> reset_pending_import(const data_directory& directory) {
  std::error_code error;
  const bool is_requested = std::filesystem::exists(import_marker(directory), error);
  const bool is_finished =
      is_requested && std::filesystem::exists(directory.cluster_identity(), error);
  if (error)
    return file_failure(error.value(), "reading", directory.path());
  if (!is_requested)
    return false;
  const auto removed = is_finished
                           ? remove_durably(directory, {import_marker(directory)})
                           : remove_durably(directory, {directory.state_marker(), directory.state(),
                                                        directory.snapshots(), directory.log()});
  if (!removed)
    return removed.error();
  return !is_finished;
}

result<void> import_snapshot(const data_directory& directory, archive_reader& file,
                             const imported_cluster& cluster, std::int64_t unix_now_ns,
                             bool is_from_consul) {
  const auto server = open_server_storage(directory);
  if (!server)
    return server.error();
  auto& machine = *server->machine;
  messages::RaftConfiguration voters;
  *voters.add_servers() = cluster.only_voter;
  voters.set_feature_level(messages::log_vocabulary);
  messages::Command identify;
  identify.mutable_cluster_id()->set_id(cluster.id);
  auto done = apply_unlogged(machine, LogEntry::CONFIGURATION, voters.SerializeAsString());
  if (done)
    done = apply_unlogged(machine, LogEntry::COMMAND, to_log(identify));
  if (done)
    done = restore_unlogged(machine, file, unix_now_ns,
                            is_from_consul ? migration_restore_id : "import");
  if (done)
    done = start_log_after_state(*server);
  if (done)  // the commit point
    done = write_cluster_identity(directory.cluster_identity(), {.id = cluster.id});
  return done ? remove_durably(directory, {import_marker(directory)}) : done;
}

}  // namespace troupe::storage
