// data-dir inspect and export: they work on a stopped server's files, and need no agent.
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "actors/cluster/snapshots/snapshot_folder.hpp"
#include "actors/runtime/outside.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/commands/data_dir_recover.hpp"
#include "deploy/agent/commands/stopped_server.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "storage/archive/archive.hpp"
#include "storage/data_dir/damaged_files.hpp"
#include "storage/data_dir/working_copy.hpp"

namespace troupe::agent {

namespace {

using gateway::cli::command;
using gateway::cli::command_context;
using gateway::cli::failed_request;
using gateway::cli::syntax;
using gateway::cli::terminal;
using messages::errc;
using messages::failure;
using messages::result;
using storage::data_directory;
using storage::working_copy;

// -- inspect -----------------------------------------------------------------------------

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
  const auto report =
      export_data_directory(ctx.flags.rest().front(), ctx.flags.rest().back(), salvage, ctx);
  if (!report)
    return failed_request(ctx, "Error exporting the data directory", report.error());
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
  if (const auto kept = storage::damaged_copies(*directory); salvage && !kept.empty())
    with.err(
        "Warning: this exports the server's present data. For what it has set aside, name a folder "
        "such as " +
        kept.back().string() + "\n");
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
      {"data-dir inspect", "Show a stopped server's last index, term and peers",
       syntax::strict("DIRECTORY"),
       "Verifies a stopped server's data and shows how far its Raft log reaches. The\n"
       "best survivor has the highest last term, then the highest last index. It\n"
       "changes nothing, and needs space for a copy of the data in TMPDIR.",
       "$0 data-dir inspect /var/lib/troupe", inspect_data_dir},
      {"data-dir export", "Write a snapshot from a stopped server's data",
       syntax::strict("[options] DIRECTORY FILE"),
       "Writes a file for `snapshot restore` with every write in the server's log,\n"
       "including those that were never acknowledged. It changes nothing, and needs\n"
       "space for a copy of the data beside FILE.",
       "$0 data-dir export /var/lib/troupe survivor.snap", export_data_dir},
      {"data-dir recover", "Recover a stopped server after a quorum or data loss",
       syntax::strict("[options] DIRECTORY"),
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
