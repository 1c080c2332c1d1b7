// snapshot save, restore, agent. What looks at a file alone: snapshot_inspect.cpp.
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <unistd.h>

#include "actors/cluster/snapshots/aws_credential_sources.hpp"
#include "actors/cluster/snapshots/snapshot_folder.hpp"
#include "actors/runtime/outside.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/commands/snapshot_inspect.hpp"
#include "deploy/agent/commands/snapshot_source.hpp"
#include "deploy/agent/node/snapshot_stores.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/own_agent.hpp"
#include "messages/error_reason.hpp"
#include "storage/archive/archive.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace {

namespace fs = std::filesystem;
using actors::snapshots::schedule_event;
using gateway::cli::api_client;
using gateway::cli::failed_request;
using gateway::cli::object_at;
using gateway::cli::text_at;
using messages::errc;
using messages::failure;
using messages::result;

constexpr const char* encrypt_help =
    "Shell command that encrypts the snapshot, such as 'age -r PUBLIC_KEY'.";

// -- save --------------------------------------------------------------------------------

// "backup.snap" with "version,dc": "backup-1.22.7-dc1.snap".
result<std::string> with_parts(const api_client& client, const fs::path& file,
                               const std::string& parts) {
  if (parts.empty())
    return file.string();
  const auto answer = client.expect<boost::json::object>("GET", "/v1/agent/self");
  if (!answer)
    return answer.error();
  const auto& self = answer->value;
  const auto config = object_at(self, "Config");
  const bool leads = text_at(object_at(object_at(self, "Stats"), "consul"), "leader") == "true";
  std::string name = (file.parent_path() / file.stem()).string();
  const auto wanted = "," + parts + ",";
  const std::pair<const char*, std::string> known[] = {{",version,", text_at(config, "Version")},
                                                       {",dc,", text_at(config, "Datacenter")},
                                                       {",node,", text_at(config, "NodeName")},
                                                       {",status,", leads ? "leader" : "follower"}};
  for (const auto& [word, text] : known) {
    if (wanted.find(word) != std::string::npos)
      name += "-" + text;
  }
  return name + file.extension().string();
}

result<messages::ArchiveFacts> save_to(const api_client& client, const std::string& file,
                                       const std::optional<std::string>& filter_line) {
  auto filter = filter_of_flag(filter_line);
  if (!filter)
    return filter.error();
  if (::isatty(STDIN_FILENO) == 1)
    filter->stall_timeout = {};  // it may prompt for a passphrase
  const std::string unverified = file + ".unverified";
  auto facts = actors::snapshots::write_and_verify(
      unverified, [&](int into) { return download_snapshot(client, into); }, *filter);
  if (facts && ::rename(unverified.c_str(), file.c_str()) != 0) {
    const auto why = storage::file_failure(errno, "writing", file);
    std::error_code ignored;
    fs::remove(unverified, ignored);
    return why;
  }
  return facts;
}

int save_snapshot(command_context& ctx) {
  std::string parts;
  std::optional<std::string> filter;
  ctx.flags.add("filter", &filter, encrypt_help)
      .add("append-filename", &parts,
           "Comma-separated agent properties to append to the file name: version, dc, node, "
           "status.");
  if (const auto done = ctx.parse())
    return *done;
  const auto& given = ctx.flags.rest().front();
  const auto file = with_parts(ctx.client, given, parts);
  const auto saved =
      file ? save_to(ctx.client, *file, filter) : result<messages::ArchiveFacts>(file.error());
  if (!saved) {
    auto why = saved.error();
    // With ACLs, a server whose state is incomplete cannot even check the token.
    if (messages::means_no_leader(why.reason))
      why.detail +=
          "\nIf the quorum is lost and -stale fails too, stop a surviving server and run `troupe "
          "data-dir export`.";
    return failed_request(ctx, "Error saving snapshot", why);
  }
  ctx.out(fmt::format("Saved and verified snapshot to index {}\n", saved->index()));
  return 0;
}

// -- restore -------------------------------------------------------------------------------

int restore_snapshot(command_context& ctx) {
  bool allow_incomplete = false;
  bool force = false;
  std::vector<std::string> accepted_losses;
  snapshot_target target{&ctx.client};
  add_decrypt_flag(ctx, target);
  ctx.flags
      .add("accept-loss", &accepted_losses,
           "Restore a Consul snapshot despite the loss with this ID, which `snapshot inspect` "
           "shows. Can be repeated.")
      .add("allow-incomplete", &allow_incomplete,
           "Restore a Consul snapshot even if parts that affect access or certificates cannot be "
           "imported. `snapshot inspect` lists them.")
      .add("force", &force, "Restore a troupe snapshot even if it is of another datacenter.")
      .add("from-datacenter", &target.renamed_from,
           "Restore a Consul snapshot of this other datacenter, and move its nodes to the target.")
      .variable("TMPDIR",
                "Directory in which a pipe is copied and a Consul snapshot is converted.");
  if (const auto done = ctx.parse())
    return *done;
  const auto& file = ctx.flags.rest().front();
  if (::access(file.c_str(), R_OK) != 0)
    return failed_request(ctx, "Error opening snapshot file",
                          {errc::io, "open " + file + ": " + std::strerror(errno)});
  target.is_restored = true;
  const auto source = open_snapshot_source(file, ctx, target);
  if (!source)
    return failed_request(ctx, "Error restoring snapshot", source.error());
  const auto& report = source->consul;
  if (!report && !target.renamed_from.empty())
    return failed_request(ctx, "Error restoring snapshot",
                          {errc::bad_request, "-from-datacenter needs a snapshot of Consul"});
  if (report) {
    if (const auto accepted = storage::consul::check_losses(*report, accepted_losses);
        !accepted && !allow_incomplete)
      return failed_request(ctx, "Error restoring snapshot", accepted.error());
    for (const auto& blocker : report->blockers)
      ctx.err("Warning: " + blocker + "\n");
    ctx.err(fmt::format("Verified the Consul snapshot of index {}; restoring it\n",
                        report->source.index()));
  }
  api_client::parameters query;
  if (force)
    query.emplace_back("force", "");
  if (const auto done = ctx.client.upload("/v1/snapshot", source->path, query); !done)
    return failed_request(ctx, "Error restoring snapshot", done.error());
  const bool is_whole = !report || (report->warnings.empty() && report->blockers.empty());
  ctx.out(is_whole ? "Restored snapshot\n" : "Restored snapshot, with the warnings above\n");
  return 0;
}

// -- agent ---------------------------------------------------------------------------------

// The agent builds the whole archive before it sends the first byte.
constexpr std::chrono::minutes download_stall_timeout{15};
constexpr std::chrono::minutes agent_lookup_timeout{1};

// The datacenter whose state the client fetches. Files are named after it.
result<std::string> saved_datacenter(const api_client& client) {
  if (!client.datacenter().empty())
    return client.datacenter();
  const auto own = gateway::cli::find_own_agent(client);
  if (!own)
    return own.error();
  if (own->datacenter.empty())
    return failure{errc::failed, "the response to /v1/agent/self names no datacenter"};
  return own->datacenter;
}

void print_schedule_event(const terminal& with, schedule_event event, const std::string& text) {
  if (event == schedule_event::saved)
    with.out(fmt::format("Saved and verified {}\n", text));
  else if (event == schedule_event::save_failed)
    with.err(fmt::format("Error saving snapshot: {}\n", text));
  else
    with.err(fmt::format("Warning: {}\n", text));
}

// Until `stop_descriptor` is readable, which also cancels a snapshot in progress.
void run_schedule(api_client client, actors::snapshots::schedule_settings settings,
                  int stop_descriptor, const terminal& with) {
  gateway::cli::attention waiting{.descriptors = {stop_descriptor}};
  client.mind(&waiting);
  actors::snapshots::schedule_runner runner(
      std::move(settings),
      {.now =
           [] {
             return actors::snapshots::schedule_time{actors::steady_now().time_since_epoch(),
                                                     actors::unix_now_ns() / 1'000'000'000};
           },
       .is_stopping = [&waiting] { return waiting.is_called(); },
       .report = [&with](schedule_event event,
                         const std::string& text) { print_schedule_event(with, event, text); }});
  const auto download = [&](int file) {
    const auto extend = [&waiting] { waiting.wait_at_most(download_stall_timeout); };
    extend();
    return download_snapshot(client, file, extend);
  };
  for (;;) {
    waiting.wait_at_most(runner.next_wait());
    if (gateway::cli::wait_for(-1, 0, waiting) == gateway::cli::end_of_wait::called)
      return;
    if (runner.next_wait().count() > 0)
      continue;
    waiting.wait_at_most(agent_lookup_timeout);
    const auto datacenter = saved_datacenter(client);
    if (!datacenter)
      runner.fail(datacenter.error().detail);
    else if (runner.is_due(*datacenter))
      runner.save(*datacenter, download);
  }
}

int run_snapshot_agent(command_context& ctx) {
  saved_snapshot_options wanted{.path = {}, .s3 = s3_settings_of_environment(), .keep = 30};
  std::optional<std::string> filter_line;
  ctx.flags.add("path", &wanted.path, "Directory to save snapshots in.")
      .add("filter", &filter_line, encrypt_help)
      .add("aws-s3-bucket", &wanted.s3.bucket, "S3 bucket to save snapshots in, instead of -path.")
      .add("aws-s3-region", &wanted.s3.region, "Region of the S3 bucket.")
      .shown_default(actors::snapshots::s3_settings{}.region)
      .add("aws-s3-key-prefix", &wanted.s3.key_prefix, "Prefix of the S3 object keys.")
      .add("aws-s3-endpoint", &wanted.s3.endpoint,
           "URL of an S3-compatible service. Default: Amazon S3.")
      .add("aws-s3-server-side-encryption", &wanted.s3.server_side_encryption,
           "Request encryption with keys that S3 manages (SSE-S3).")
      .add("aws-s3-enable-kms", &wanted.s3.enable_kms,
           "Request encryption with a KMS key (SSE-KMS), instead of SSE-S3.")
      .add("aws-s3-kms-key", &wanted.s3.kms_key,
           "ID, ARN or alias of the key for -aws-s3-enable-kms. Default: the key aws/s3.")
      .add("aws-access-key-id", &wanted.s3.credentials.key_id,
           "AWS access key ID. Default: the standard AWS credential chain.")
      .add("aws-secret-access-key", &wanted.s3.credentials.secret,
           "AWS secret access key. Other users can see command lines, so prefer the environment "
           "variables or an IAM role.")
      .add("interval", &wanted.interval, "Time between snapshots.")
      .add("keep", &wanted.keep, "Number of snapshots to retain; 0 retains all.")
      .add("keep-for", &wanted.keep_for,
           "Maximum age of retained snapshots. The newest is always retained. Default: no limit.")
      .variable("AWS_REGION", "Default for -aws-s3-region.")
      .variable("AWS_ACCESS_KEY_ID", "AWS access key ID.")
      .variable("AWS_SECRET_ACCESS_KEY", "AWS secret access key.")
      .variable("AWS_SESSION_TOKEN", "Session token of temporary AWS credentials.")
      .variable("AWS_PROFILE", "Profile in the shared AWS credentials file.")
      .variable("AWS_CA_BUNDLE", "CA certificate file for the S3 endpoint.")
      .variable("TMPDIR", "Directory for snapshots before their filter or upload.");
  if (const auto done = ctx.parse())
    return *done;
  if (wanted.path.empty() == wanted.s3.bucket.empty())
    return ctx.usage_error("Error: specify exactly one of -path and -aws-s3-bucket");
  if (wanted.interval < std::chrono::seconds{1} || wanted.keep_for.count() < 0)
    return ctx.usage_error(
        "Error: -interval must be at least 1s, and -keep-for must not be negative");
  if (!wanted.s3.kms_key.empty() && !wanted.s3.enable_kms)
    return ctx.usage_error("Error: -aws-s3-kms-key needs -aws-s3-enable-kms");
  const auto filter = filter_of_flag(filter_line);
  if (!filter)
    return ctx.usage_error("Error: " + filter.error().detail);
  wanted.filter = filter->command;
  fs::path scratch = filter->scratch;
  if (!wanted.s3.bucket.empty()) {
    const auto sources =
        actors::snapshots::credential_sources(wanted.s3, actors::snapshots::process_environment);
    if (!sources)
      return ctx.usage_error(sources.error().detail);
    std::error_code error;
    scratch = fs::temp_directory_path(error);
    if (error)
      return failed_request(ctx, "Error finding TMPDIR", {errc::io, error.message()});
  }
  const gateway::cli::caught_signals stop{SIGINT, SIGTERM};
  auto schedule = open_schedule(wanted, scratch, stop.descriptor());
  if (!schedule)
    return ctx.usage_error(schedule.error().detail);
  run_schedule(ctx.client, std::move(*schedule), stop.descriptor(), ctx);
  return 0;
}

}  // namespace

std::vector<command> snapshot_commands() {
  return {
      {"snapshot save", "Save a snapshot of the cluster state",
       gateway::cli::syntax::strict("[options] FILE"),
       "Saves and verifies a point-in-time snapshot of the servers' state: KV entries, catalog, "
       "sessions, prepared queries, config entries, ACLs and the CA. The file contains secrets. "
       "With -stale, any server can provide it, even without a leader.",
       "$0 snapshot save backup.snap\n$0 snapshot save -stale backup.snap", save_snapshot},
      {"snapshot restore", "Restore the cluster state from a snapshot",
       gateway::cli::syntax::strict("[options] FILE"),
       "Replaces the state of all servers with a snapshot from `$0 snapshot save`. The whole file "
       "is verified first, and a failed restore leaves the state unchanged. The servers keep "
       "serving requests during the restore.",
       "$0 snapshot restore backup.snap", restore_snapshot},
      {"snapshot inspect", "Show a summary of a snapshot file",
       gateway::cli::syntax::strict("[options] FILE"),
       "Verifies a snapshot file and shows its metadata and the size of each record type.",
       "$0 snapshot inspect backup.snap\n$0 snapshot inspect -kvdetails -kvdepth=1 backup.snap",
       inspect_snapshot},
      {"snapshot decode", "Print the records of a snapshot file as JSON",
       gateway::cli::syntax::strict("[options] FILE"),
       "Prints each record of a snapshot file as one line of JSON. The output includes secrets.",
       "$0 snapshot decode backup.snap", decode_snapshot},
      {"snapshot agent", "Save snapshots on a schedule", gateway::cli::syntax::strict("[options]"),
       "Saves snapshots to a directory or an S3 bucket at a fixed interval and deletes old ones, "
       "until it is stopped. Servers can do the same with a `snapshots` block in their "
       "configuration.",
       "$0 snapshot agent -path=/var/backups/troupe -interval=1h -keep=48\n"
       "$0 snapshot agent -aws-s3-bucket=backups -aws-s3-region=eu-central-1",
       run_snapshot_agent},
  };
}

}  // namespace troupe::agent
