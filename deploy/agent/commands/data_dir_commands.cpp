// data-dir inspect, export, recover: they work on a stopped server's files, and need no agent.
#include <cerrno>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/cluster/snapshots/snapshot_folder.hpp"
#include "actors/runtime/outside.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/node/peers_file.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/cluster/history.hpp"
#include "storage/archive/archive.hpp"
#include "storage/data_dir/quorum_recovery.hpp"
#include "storage/data_dir/working_copy.hpp"

namespace troupe::agent {

namespace {

using gateway::cli::command;
using gateway::cli::command_context;
using gateway::cli::failed_request;
using gateway::cli::terminal;
using messages::errc;
using messages::failure;
using messages::result;
using storage::data_directory;
using storage::working_copy;

// Its lock keeps the server from starting meanwhile.
result<data_directory> lock_stopped_server(const std::filesystem::path& path) {
  std::error_code error;
  if (!std::filesystem::exists(path / "log", error) &&
      !std::filesystem::exists(path / "state", error))
    return error ? storage::file_failure(error.value(), "reading", path)
                 : failure{errc::bad_request, path.string() + " is not a server's data directory"};
  auto directory = data_directory::open(path);
  if (!directory && directory.error().code == errc::conflict)
    return failure{errc::conflict, directory.error().detail + ": stop the server first"};
  return directory;
}

std::string stored_node_id(const data_directory& directory) {
  return messages::in_one_line(storage::read_small_file(directory.path() / "node-id"));
}

void print_storage_warnings(const storage::server_storage& server, const terminal& with) {
  for (const auto& warning : server.warnings)
    with.err("Warning: " + warning + "\n");
}

std::string server_table(const messages::RaftConfiguration& servers) {
  std::string text = fmt::format("{:<36}  {:<21}  {:<5}  {}\n", "ID", "Address", "Voter", "Node");
  for (const auto& one : servers.servers())
    text += fmt::format("{:<36}  {:<21}  {:<5}  {}\n", messages::in_one_line(one.id()),
                        messages::in_one_line(one.address()), !one.non_voter(),
                        messages::in_one_line(one.node()));
  return text;
}

// -- inspect -----------------------------------------------------------------------------

result<std::string> describe_data_dir(const std::string& path, const terminal& with) {
  const auto directory = lock_stopped_server(path);
  if (!directory)
    return directory.error();
  std::error_code error;
  const auto temporary = std::filesystem::temp_directory_path(error);
  if (error)
    return failure{errc::io, "TMPDIR is not a directory: " + error.message()};
  const auto copy = working_copy::make(*directory, temporary);
  if (!copy)
    return copy.error();
  if (auto opened = (*copy)->open(); !opened)
    return opened.error();
  const auto& server = (*copy)->server();
  print_storage_warnings(server, with);
  const auto& log = server.log->view();
  const bool is_complete = !server.log->hard_state().refilling() && log.last_index().value > 0;
  const std::pair<const char*, std::string> lines[] = {
      {"Node ID:", stored_node_id(*directory)},
      {"Cluster ID:", messages::cluster_id_text(server.identity.id)},
      {"Recoveries:", std::to_string(messages::recoveries(server.identity.generation))},
      {"Last term:",
       std::to_string(log.term_at(log.last_index()).value_or(messages::term{}).value)},
      {"Last index:", std::to_string(log.last_index().value)},
      {"Applied index:", std::to_string(server.machine->applied().index.value)},
      {"Complete:", is_complete ? "yes" : "no (it may lack writes that it acknowledged)"}};
  std::string text;
  for (const auto& [name, value] : lines)
    text += fmt::format("{:<15} {}\n", name, value);
  return text + "\n" + server_table(storage::latest_configuration(server));
}

int inspect_data_dir(command_context& ctx) {
  ctx.flags.variable("TMPDIR", "Directory for the temporary copy. Default: /tmp");
  if (const auto done = ctx.parse_without_client())
    return *done;
  if (ctx.flags.rest().size() != 1)
    return ctx.usage_error("Expected one argument: the data directory");
  const auto text = describe_data_dir(ctx.flags.rest().front(), ctx);
  if (!text)
    return failed_request(ctx, "Error inspecting the data directory", text.error());
  ctx.out(*text);
  return 0;
}

// -- export ------------------------------------------------------------------------------

// With `salvage`, whatever is intact; the result says whether that is everything.
result<bool> load_for_export(std::unique_ptr<working_copy>& copy, const data_directory& directory,
                             const std::filesystem::path& scratch, bool salvage,
                             const terminal& with) {
  auto made = working_copy::make(directory, scratch);
  if (!made)
    return made.error();
  copy = std::move(*made);
  if (auto opened = copy->open(); !opened) {
    if (!salvage || opened.error().code != errc::corrupt)
      return opened.error();
    with.err("Warning: the Raft log is not usable; exporting the state or snapshot before it\n");
    auto salvaged = copy->open_without_log();
    return salvaged ? result<bool>(false) : salvaged.error();
  }
  const auto& log = *copy->server().log;
  print_storage_warnings(copy->server(), with);
  if (log.view().last_index().value == 0)
    return failure{errc::failed, "this server has no data"};
  const bool is_complete = !log.hard_state().refilling();
  if (!is_complete && !salvage)
    return failure{errc::failed,
                   "this server may lack writes that it acknowledged: use another server, or "
                   "-salvage to export what it has"};
  auto applied = copy->apply_log();
  return applied ? result<bool>(is_complete) : applied.error();
}

result<messages::ArchiveFacts> write_export(const working_copy& copy, const std::string& file) {
  const auto state = storage::read_transaction::open(copy.server().machine->state());
  if (!state)
    return state.error();
  const auto unverified = file + ".unverified";
  auto facts = actors::snapshots::write_and_verify(unverified, [&](int into) -> result<void> {
    const auto written = storage::write_archive(*state, into, actors::unix_now_ns());
    return written ? result<void>() : written.error();
  });
  if (!facts)
    return facts;
  std::error_code error;
  std::filesystem::rename(unverified, file, error);
  if (!error)
    return facts;
  const auto why = storage::file_failure(error.value(), "writing", file);
  std::filesystem::remove(unverified, error);
  return why;
}

bool is_inside(const std::filesystem::path& folder, const std::filesystem::path& directory) {
  std::error_code ignored;
  const auto way = std::filesystem::relative(folder, directory, ignored);
  return !way.empty() && *way.begin() != "..";
}

int export_data_dir(command_context& ctx) {
  bool salvage = false;
  ctx.flags.add("salvage", &salvage, "Export what is intact from a damaged or incomplete server.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  if (ctx.flags.rest().size() != 2)
    return ctx.usage_error("Expected two arguments: the data directory and a file");
  const auto report =
      export_data_directory(ctx.flags.rest().front(), ctx.flags.rest().back(), salvage, ctx);
  if (!report)
    return failed_request(ctx, "Error exporting the data directory", report.error());
  ctx.out(*report);
  return 0;
}

// -- recover -----------------------------------------------------------------------------

// The server could not open files that another user has written.
result<void> require_owner(const data_directory& directory) {
  struct ::stat found {};
  if (::stat(directory.log().c_str(), &found) != 0)
    return storage::file_failure(errno, "reading", directory.log());
  if (found.st_uid == ::geteuid())
    return {};
  return failure{errc::forbidden,
                 fmt::format("run this as the owner of {} (user ID {}), for example with `runuser "
                             "-u troupe --`",
                             directory.log().string(), found.st_uid)};
}

result<messages::RaftConfiguration> only_this_server(const storage::server_storage& server,
                                                     const std::string& id) {
  const auto former = storage::latest_configuration(server);
  for (const auto& one : former.servers()) {
    if (one.id() != id)
      continue;
    messages::RaftConfiguration alone;
    *alone.add_servers() = one;
    alone.mutable_servers(0)->set_non_voter(false);
    return alone;
  }
  return failure{errc::bad_request,
                 "this server is not in its last Raft configuration: list it in a file for -peers"};
}

result<messages::RaftConfiguration> recover_stopped_server(const std::string& path,
                                                           const std::string& peers_file,
                                                           const terminal& with) {
  const auto directory = lock_stopped_server(path);
  if (!directory)
    return directory.error();
  if (auto owned = require_owner(*directory); !owned)
    return owned.error();
  auto server = storage::open_server_storage(*directory, {}, storage::on_damage::salvage);
  if (!server)
    return server.error();
  print_storage_warnings(*server, with);
  const auto id = stored_node_id(*directory);
  auto servers =
      peers_file.empty() ? only_this_server(*server, id) : read_peers_file(peers_file, id);
  if (!servers)
    return servers;
  if (auto recovered =
          storage::recover_quorum(*directory, *server, *servers, actors::unix_now_ns() / 1'000'000);
      !recovered)
    return recovered.error();
  return storage::latest_configuration(*server);
}

int recover_data_dir(command_context& ctx) {
  std::string peers_file;
  bool alone = false;
  ctx.flags.add("alone", &alone, "Recover with this server as the only Raft peer.")
      .add("peers", &peers_file,
           "Recover with the servers in this file, which has the format of raft/peers.json.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  if (ctx.flags.rest().size() != 1 || alone == !peers_file.empty())
    return ctx.usage_error("Expected either -alone or -peers, and the data directory");
  const auto servers = recover_stopped_server(ctx.flags.rest().front(), peers_file, ctx);
  if (!servers)
    return failed_request(ctx, "Error recovering the data directory", servers.error());
  ctx.out("Recovered. The cluster now has these servers:\n\n" + server_table(*servers) +
          (servers->servers_size() > 1
               ? "\nRecover each of them with the same file, then start them.\n"
               : "\nStart this server. Do not recover any other.\n"));
  return 0;
}

}  // namespace

result<std::string> export_data_directory(const std::string& path, const std::string& file,
                                          bool salvage, const terminal& with) {
  const auto directory = lock_stopped_server(path);
  if (!directory)
    return directory.error();
  const auto folder = std::filesystem::path(file).parent_path() / ".";
  if (is_inside(folder, directory->path()))
    return failure{errc::bad_request, file + " is inside the data directory: choose another place"};
  std::unique_ptr<working_copy> copy;
  const auto is_complete = load_for_export(copy, *directory, folder, salvage, with);
  if (!is_complete)
    return is_complete.error();
  const auto facts = write_export(*copy, file);
  if (!facts)
    return facts.error();
  if (auto synced = storage::sync_directory(folder); !synced)
    return synced.error();
  return *is_complete ? fmt::format("Exported and verified snapshot to index {}\n", facts->index())
                      : fmt::format("Salvaged a snapshot to index {}; later writes may be lost\n",
                                    facts->index());
}

std::vector<command> data_dir_commands() {
  return {{"data-dir inspect", "Show a stopped server's last index, term and peers", "DIRECTORY",
           "Verifies a stopped server's data and shows how far its Raft log reaches. The\n"
           "best survivor has the highest last term, then the highest last index. It\n"
           "changes nothing, and needs space for a copy of the data in TMPDIR.",
           "$0 data-dir inspect /var/lib/troupe", inspect_data_dir},
          {"data-dir export", "Write a snapshot from a stopped server's data",
           "[options] DIRECTORY FILE",
           "Writes a file for `snapshot restore` with every write in the server's log,\n"
           "including those that were never acknowledged. It changes nothing, and needs\n"
           "space for a copy of the data beside FILE.",
           "$0 data-dir export /var/lib/troupe survivor.snap", export_data_dir},
          {"data-dir recover", "Replace a stopped server's peers after a quorum loss",
           "[options] DIRECTORY",
           "Replaces the Raft configuration of a stopped server, as raft/peers.json does at "
           "startup. Use it only if a majority of servers is permanently lost: writes that reached "
           "only those servers are lost.",
           "$0 data-dir recover -alone /var/lib/troupe\n"
           "$0 data-dir recover -peers=peers.json /var/lib/troupe",
           recover_data_dir}};
}

}  // namespace troupe::agent
