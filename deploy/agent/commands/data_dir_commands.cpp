// data-dir inspect, export, recover: they work on a stopped server's files, and need no agent.
#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/cluster/snapshots/snapshot_folder.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/runtime/text_file.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "deploy/agent/node/peers_file.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/parts.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/cluster/history.hpp"
#include "messages/error_reason.hpp"
#include "storage/archive/archive.hpp"
#include "storage/data_dir/damaged_files.hpp"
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

// The first of a server's Raft files that exists.
result<struct ::stat> find_raft_data(const std::filesystem::path& path) {
  for (const char* name : {"log", "state", "cluster-id"}) {
    struct ::stat found {};
    if (::stat((path / name).c_str(), &found) == 0)
      return found;
    if (errno != ENOENT && errno != ENOTDIR)
      return storage::file_failure(errno, "reading", path);
  }
  return failure{errc::bad_request, path.string() + " is not a server's data directory"};
}

// Its lock keeps the server from starting meanwhile.
result<data_directory> lock_stopped_server(const std::filesystem::path& path) {
  if (const auto found = find_raft_data(path); !found)
    return found.error();
  auto directory = data_directory::open(path);
  if (!directory && directory.error().code == errc::conflict)
    return failure{errc::conflict, directory.error().detail + ": stop the server first"};
  return directory;
}

std::string stored_node_id(const std::filesystem::path& path) {
  return messages::in_one_line(storage::read_small_file(path / "node-id"));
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

result<std::unique_ptr<working_copy>> open_temporary_copy(const data_directory& directory,
                                                          const terminal& with) {
  std::error_code error;
  const auto temporary = std::filesystem::temp_directory_path(error);
  if (error)
    return failure{errc::io, "TMPDIR is not a directory: " + error.message()};
  auto copy = working_copy::make(directory, temporary);
  if (!copy)
    return copy;
  if (auto opened = (*copy)->open(); !opened)
    return opened.error();
  print_storage_warnings((*copy)->server(), with);
  return copy;
}

bool has_complete_log(const storage::server_storage& server) {
  return !server.log->hard_state().refilling() && server.log->view().last_index().value > 0;
}

std::string last_entry_time(const storage::log_view& log) {
  const auto last = log.entries(log.last_index(), 1, 1);
  return last.empty() || last.front().written_at_ms() == 0
             ? "unknown"
             : messages::certificates::utc_text(last.front().written_at_ms() / 1000);
}

std::string describe_server(const data_directory& directory,
                            const storage::server_storage& server) {
  const auto& log = server.log->view();
  const std::pair<const char*, std::string> lines[] = {
      {"Node ID:", stored_node_id(directory.path())},
      {"Cluster ID:", messages::cluster_id_text(server.identity.id)},
      {"Recoveries:", std::to_string(messages::recoveries(server.identity.generation))},
      {"Last term:",
       std::to_string(log.term_at(log.last_index()).value_or(messages::term{}).value)},
      {"Last index:", std::to_string(log.last_index().value)},
      {"Last write:", last_entry_time(log)},
      {"Applied index:", std::to_string(server.machine->applied().index.value)},
      {"Complete:",
       has_complete_log(server) ? "yes" : "no (it may lack writes that it acknowledged)"}};
  std::string text;
  for (const auto& [name, value] : lines)
    text += fmt::format("{:<15} {}\n", name, value);
  return text + "\n" + server_table(storage::latest_configuration(server));
}

result<std::string> describe_data_dir(const std::string& path, const terminal& with) {
  const auto directory = lock_stopped_server(path);
  if (!directory)
    return directory.error();
  const auto copy = open_temporary_copy(*directory, with);
  if (!copy)
    return copy.error();
  return describe_server(*directory, (*copy)->server());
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

struct recover_options {
  std::string path;
  bool dry_run = false;
  bool force = false;
  bool alone = false;
  std::string peers_file;
  bool reset = false;
  bool keep_copy = false;
  bool serve_outdated = false;
  bool rebuild_state = false;
  std::string ca_file;
  std::string ca_key_file;
  std::string bootstrap_reset;
};

// The server could not open files that another user has written. Root drops its privileges for
// good, so the operator's own files must be read before.
result<void> become_owner(const std::string& path) {
  const auto found = find_raft_data(path);
  if (!found)
    return found.error();
  if (found->st_uid == ::geteuid())
    return {};
  if (::geteuid() == 0 && ::setgroups(0, nullptr) == 0 && ::setgid(found->st_gid) == 0 &&
      ::setuid(found->st_uid) == 0)
    return {};
  return failure{errc::forbidden,
                 fmt::format("run this as the owner of the files in {} (user ID {}), or as root "
                             "with the permission to become that user",
                             path, found->st_uid)};
}

result<data_directory> lock_as_owner(const std::string& path) {
  if (auto owned = become_owner(path); !owned)
    return owned.error();
  return lock_stopped_server(path);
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

// `listed` has no servers without -peers.
result<messages::RaftConfiguration> next_servers(const storage::server_storage& server,
                                                 const std::string& path,
                                                 const messages::RaftConfiguration& listed) {
  if (listed.servers().empty())
    return only_this_server(server, stored_node_id(path));
  return listed;
}

// Opening a damaged log repairs it, so this looks at a copy.
result<void> preview_recovery(const data_directory& directory, const recover_options& options,
                              const messages::RaftConfiguration& listed, const terminal& with) {
  const auto copy = open_temporary_copy(directory, with);
  if (!copy)
    return copy.error();
  const auto& server = (*copy)->server();
  with.out(describe_server(directory, server) + "\n");
  if (server.log->view().last_index().value == 0)
    return failure{errc::conflict, "this server has no data: use another server, or a snapshot"};
  if (const auto servers = next_servers(server, options.path, listed); !servers)
    return servers.error();
  if (options.dry_run || has_complete_log(server))
    return {};
  return failure{errc::conflict,
                 "acknowledged writes may be missing from this server. Recover a complete server "
                 "instead, or add -force to continue without them"};
}

result<std::string> replace_peers(const recover_options& options, const terminal& with) {
  if (const auto found = find_raft_data(options.path); !found)
    return found.error();
  const auto listed = options.peers_file.empty()
                          ? messages::RaftConfiguration()
                          : read_peers_file(options.peers_file, stored_node_id(options.path));
  if (!listed)
    return listed.error();
  const auto directory = lock_as_owner(options.path);
  if (!directory)
    return directory.error();
  if (options.dry_run || !(options.force || options.alone || !options.peers_file.empty())) {
    if (auto allowed = preview_recovery(*directory, options, *listed, with); !allowed)
      return allowed.error();
  }
  if (options.dry_run)
    return std::string(
        "Nothing was changed. A recovery drops the writes that are not in this log.\n");
  auto server = storage::open_server_storage(*directory, {}, storage::on_damage::salvage);
  if (!server)
    return server.error();
  print_storage_warnings(*server, with);
  const auto servers = next_servers(*server, options.path, *listed);
  if (!servers)
    return servers.error();
  if (auto recovered =
          storage::recover_quorum(*directory, *server, *servers, actors::unix_now_ns() / 1'000'000);
      !recovered)
    return recovered.error();
  return "Recovered. The cluster now has these servers:\n\n" +
         server_table(storage::latest_configuration(*server)) +
         (servers->servers_size() > 1
              ? "\nRecover each of them with the same file, then start them.\n"
              : "\nStart this server. Do not recover any other.\n");
}

// Unreadable data is a common reason for a reset, and no error here.
std::string preview_reset(const data_directory& directory, const terminal& with) {
  const auto copy = open_temporary_copy(directory, with);
  if (!copy) {
    with.err("Warning: " + copy.error().detail + "\n");
    return "a reset drops an unknown number of writes from this server";
  }
  const auto& server = (*copy)->server();
  with.out(describe_server(directory, server) + "\n");
  return fmt::format("a reset drops all writes up to index {} from this server",
                     server.log->view().last_index().value);
}

// The node keeps its ID, credentials, gossip keys and services.
result<std::string> reset_raft_data(const recover_options& options, const terminal& with) {
  const auto directory = lock_as_owner(options.path);
  if (!directory)
    return directory.error();
  if (options.dry_run)
    return "Nothing was changed; " + preview_reset(*directory, with) + ".\n";
  if (!options.force)
    return failure{errc::conflict, preview_reset(*directory, with) + ". Add -force to continue"};
  const auto& path = directory->path();
  // The identity goes last: with it, a half-reset server cannot bootstrap.
  const auto kept = storage::set_aside(
      *directory,
      {path / "import-requested", path / "raft/peers.json", path / "seen-state",
       path / "seen-state.newer", directory->refetch_marker(), directory->state_marker(),
       directory->state(), directory->snapshots(), directory->log(), directory->cluster_identity()},
      "an operator ran `troupe data-dir recover -reset`");
  if (!kept)
    return kept.error();
  return fmt::format("Moved the Raft data to {}. The server starts as a new one.\n",
                     kept->string());
}

result<std::string> remove_marker_file(const std::string& path, const char* name) {
  const auto directory = lock_as_owner(path);
  if (!directory)
    return directory.error();
  const auto file = directory->path() / name;
  if (::unlink(file.c_str()) != 0)
    return errno == ENOENT
               ? result<std::string>("Nothing to do: there is no " + file.string() + ".\n")
               : storage::file_failure(errno, "deleting", file);
  if (auto synced = storage::sync_directory(path); !synced)
    return synced.error();
  return "Deleted " + file.string() + ". Start this server.\n";
}

// The server imports it at its next start, so it may still be running.
result<std::string> stage_new_ca(const recover_options& options) {
  const auto certificate = actors::read_text_file(options.ca_file);
  const auto key = actors::read_text_file(options.ca_key_file);
  if (!certificate || !key)
    return certificate ? key.error() : certificate.error();
  const auto pem = *certificate + "\n" + *key;
  const auto now_s = actors::unix_now_ns() / messages::certificates::ns_a_second;
  if (const auto root = messages::certificates::take_root(
          pem, pem, messages::certificates::random_root_options(now_s).cluster_id, now_s);
      !root)
    return with_detail(root.error(), options.ca_file + ": " + root.error().detail);
  if (auto owned = become_owner(options.path); !owned)
    return owned.error();
  const credential_files files(options.path);
  if (std::error_code error; !std::filesystem::exists(files.folder, error) && !error)
    return failure{errc::bad_request,
                   "this server has no certificate from the built-in CA: to replace the mesh's "
                   "root, use `troupe connect ca set-config`"};
  if (auto written = storage::write_durably(files.new_ca, pem); !written)
    return written.error();
  return std::string("Restart this server to import the new CA.\n");
}

result<std::string> allow_acl_bootstrap(const recover_options& options) {
  if (options.bootstrap_reset.find_first_not_of("0123456789") != std::string::npos)
    return failure{errc::bad_request,
                   "-acl-bootstrap-reset takes the reset index that `troupe acl bootstrap` prints"};
  auto done = become_owner(options.path);
  if (done)
    done = storage::write_durably(std::filesystem::path(options.path) / "acl-bootstrap-reset",
                                  options.bootstrap_reset);
  if (!done)
    return done.error();
  return std::string("If this server is the leader, `troupe acl bootstrap` now works once.\n");
}

result<std::string> run_recovery(const recover_options& options, const terminal& with) {
  if (options.reset)
    return reset_raft_data(options, with);
  if (options.keep_copy)
    return remove_marker_file(options.path, "copy-check");
  if (options.serve_outdated)
    return remove_marker_file(options.path, "seen-state.newer");
  if (options.rebuild_state)
    return remove_marker_file(options.path, "state.trusted");
  if (!options.ca_file.empty())
    return stage_new_ca(options);
  if (!options.bootstrap_reset.empty())
    return allow_acl_bootstrap(options);
  return replace_peers(options, with);
}

void add_recover_flags(messages::go_flags& flags, recover_options& options) {
  flags
      .add("dry-run", &options.dry_run,
           "Show how far the log reaches and what would be dropped, and change nothing.")
      .add("force", &options.force, "Continue although acknowledged writes are dropped.")
      .add("alone", &options.alone,
           "Recover with this server as the only Raft peer. Implies -force.")
      .add("peers", &options.peers_file,
           "Recover with the servers in this file, which has the format of raft/peers.json. "
           "Implies -force.")
      .add("reset", &options.reset,
           "Move the Raft data to damaged/, so that the server starts as a new one. It keeps its "
           "node ID, certificates and gossip keys. Requires -force.")
      .add("keep-copy", &options.keep_copy,
           "Let a server start that was refused as a copy, once the original is permanently gone.")
      .add("serve-outdated", &options.serve_outdated,
           "Let a server that has seen a newer state serve stale reads from its own. Revoked "
           "access may return.")
      .add("rebuild-state", &options.rebuild_state,
           "Rebuild the state from the snapshot and the log at the next start.")
      .add("new-ca", &options.ca_file,
           "Replace an expired root CA with the certificate in this file at the next start.")
      .add("new-ca-key", &options.ca_key_file, "File with the private key for -new-ca.")
      .add("acl-bootstrap-reset", &options.bootstrap_reset,
           "On the running leader, allow one more `acl bootstrap`. The value is the reset index "
           "in that command's error.");
  flags.variable("TMPDIR", "Directory for the temporary copy. Default: /tmp");
}

// Empty if the flags fit together.
std::string recover_usage_error(const messages::go_flags& flags, const recover_options& options) {
  // An unset shell variable must not select the default action.
  const std::pair<std::string, std::string> values[] = {
      {"peers", options.peers_file},
      {"new-ca", options.ca_file},
      {"new-ca-key", options.ca_key_file},
      {"acl-bootstrap-reset", options.bootstrap_reset}};
  for (const auto& [name, value] : values) {
    if (flags.given(name) && value.empty())
      return "-" + name + " requires a value";
  }
  const bool raft_actions[] = {options.alone, !options.peers_file.empty(), options.reset};
  const bool other_actions[] = {options.keep_copy, options.serve_outdated, options.rebuild_state,
                                !options.ca_file.empty(), !options.bootstrap_reset.empty()};
  const auto others = std::ranges::count(other_actions, true);
  if (std::ranges::count(raft_actions, true) + others > 1)
    return "These options are separate actions: give only one of them";
  if (options.dry_run && others > 0)
    return "-dry-run applies only to a recovery and to -reset";
  if (options.ca_file.empty() != options.ca_key_file.empty())
    return "-new-ca and -new-ca-key require each other";
  return {};
}

int recover_data_dir(command_context& ctx) {
  recover_options options;
  add_recover_flags(ctx.flags, options);
  if (const auto done = ctx.parse_without_client())
    return *done;
  if (ctx.flags.rest().size() != 1)
    return ctx.usage_error("Expected one argument: the data directory");
  if (const auto wrong = recover_usage_error(ctx.flags, options); !wrong.empty())
    return ctx.usage_error(wrong);
  options.path = ctx.flags.rest().front();
  const auto report = run_recovery(options, ctx);
  if (!report)
    return failed_request(ctx, "Error recovering the data directory", report.error());
  ctx.out(*report);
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
  return {
      {"data-dir inspect", "Show a stopped server's last index, term and peers", "DIRECTORY",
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
      {"data-dir recover", "Recover a stopped server after a quorum or data loss",
       "[options] DIRECTORY",
       "Makes a stopped server the only voter. Use it only if a majority of servers is "
       "permanently lost: writes that reached only those servers are lost. If its own log lacks "
       "acknowledged writes, it reports that and requires -force. Without -force, it needs "
       "space for a copy of the data in TMPDIR.\n\nThe options other than -dry-run and -force "
       "each select a different action. Run as root, the command works as the owner of the data.",
       "$0 data-dir recover -dry-run /var/lib/troupe\n"
       "$0 data-dir recover /var/lib/troupe\n"
       "$0 data-dir recover -reset -force /var/lib/troupe",
       recover_data_dir}};
}

}  // namespace troupe::agent
