#include "deploy/agent/commands/data_dir_recover.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <grp.h>
#include <unistd.h>

#include "actors/runtime/outside.hpp"
#include "actors/system/text_file.hpp"
#include "deploy/agent/commands/stopped_server.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "deploy/agent/node/peers_file.hpp"
#include "deploy/agent/node/voter_probe.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/parts.hpp"
#include "messages/error_reason.hpp"
#include "messages/network/host_port.hpp"
#include "storage/data_dir/damaged_files.hpp"
#include "storage/data_dir/quorum_recovery.hpp"

namespace troupe::agent {

namespace {

using gateway::cli::command_context;
using gateway::cli::failed_request;
using gateway::cli::terminal;
using messages::errc;
using messages::failure;
using messages::result;
using storage::data_directory;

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
  bool stay_alone = false;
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
  if (options.dry_run)
    return {};
  const bool is_complete = has_complete_log(server);
  if (has_running_quorum(storage::latest_configuration(server), options.path,
                         stored_node_id(options.path)))
    return failure{
        errc::conflict,
        fmt::format("a majority of its servers is running, so a recovery would create a second "
                    "cluster. Run `troupe status` on them. If they were emptied, stop them first{}",
                    is_complete ? ", or add -force"
                                : ". Acknowledged writes may also be missing from this server")};
  if (is_complete)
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
  if (auto owned = become_owner(path); !owned)
    return owned.error();
  const auto file = std::filesystem::path(path) / name;
  if (::unlink(file.c_str()) != 0)
    return errno == ENOENT
               ? result<std::string>("Nothing to do: there is no " + file.string() + ".\n")
               : storage::file_failure(errno, "deleting", file);
  if (auto synced = storage::sync_directory(path); !synced)
    return synced.error();
  return "Deleted " + file.string() + ".\n";
}

result<std::string> remove_start_marker(const std::string& path, const char* name) {
  const auto directory = lock_as_owner(path);
  return directory ? remove_marker_file(path, name) : directory.error();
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
    return remove_start_marker(options.path, "copy-check");
  if (options.serve_outdated)
    return remove_start_marker(options.path, "seen-state.newer");
  if (options.rebuild_state)
    return remove_start_marker(options.path, "state.trusted");
  if (options.stay_alone)
    return remove_marker_file(options.path, "lost-voters");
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
      .add("force", &options.force,
           "Continue although acknowledged writes are dropped, or a quorum is running.")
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
      .add("stay-alone", &options.stay_alone,
           "Clear the warning that a recovery has left only one voter. The server may be running.")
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
  const bool other_actions[] = {options.keep_copy,        options.serve_outdated,
                                options.rebuild_state,    options.stay_alone,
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

}  // namespace

int recover_data_dir(command_context& ctx) {
  recover_options options;
  add_recover_flags(ctx.flags, options);
  if (const auto done = ctx.parse_without_client())
    return *done;
  if (const auto wrong = recover_usage_error(ctx.flags, options); !wrong.empty())
    return ctx.usage_error(wrong);
  options.path = ctx.flags.rest().front();
  const auto report = run_recovery(options, ctx);
  if (!report)
    return failed_request(ctx, "Error recovering the data directory", report.error());
  ctx.out(*report);
  return 0;
}

}  // namespace troupe::agent
