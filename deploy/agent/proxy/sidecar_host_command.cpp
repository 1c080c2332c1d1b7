// troupe connect sidecar-host
#include <fmt/core.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "actors/mesh/mesh_proxy/host/host_process.hpp"
#include "actors/system/crash/crash_handler.hpp"
#include "actors/system/crash/saved_reports.hpp"
#include "actors/telemetry/limit_metrics.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "gateway/cli/command_context.hpp"

namespace troupe::agent {

namespace {

int stop_sidecar_hosts(const actors::mesh_proxy::host_directory& directory,
                       const gateway::cli::terminal& with) {
  std::error_code error;
  if (!std::filesystem::exists(directory.data_dir() / "lock", error)) {
    with.err(fmt::format("Error reading {}: {}\n", directory.data_dir().string(),
                         error ? error.message() : "not an agent's data directory"));
    return 1;
  }
  const auto stopped = directory.clear();
  if (!stopped) {
    with.err("Error stopping the hosted sidecars: " + stopped.error().detail + "\n");
    return 1;
  }
  with.out(fmt::format("Sidecar hosts stopped: {}\n", *stopped));
  return 0;
}

int run_sidecar_host_command(gateway::cli::command_context& ctx) {
  std::string data_dir;
  bool stops = false;
  ctx.flags.add("data-dir", &data_dir, "The agent's data directory. Required.")
      .add("stop", &stops, "Stop the hosted sidecars and delete their stored configurations.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  if (data_dir.empty())
    return ctx.usage_error("Needs -data-dir.");
  const actors::mesh_proxy::host_directory directory(data_dir);
  if (stops)
    return stop_sidecar_hosts(directory, ctx);
  if (struct stat input{}; ::fstat(STDIN_FILENO, &input) != 0 || !S_ISSOCK(input.st_mode))
    return ctx.usage_error("Only an agent runs this command without -stop.");
  if (const auto ready = actors::crash::report_crashes("sidecar host"); !ready)
    return ctx.fail(ready.error().detail);
  actors::crash::save_reports_in(data_dir);
  ::prctl(PR_SET_NAME, "troupe-sidecars");
  ::umask(S_IRWXG | S_IRWXO);
  actors::export_limit_metrics();
  actors::mesh_proxy::run_sidecar_host(directory, storage::owned_descriptor(STDIN_FILENO));
  return 0;
}

}  // namespace

gateway::cli::command sidecar_host_command() {
  return {"connect sidecar-host",
          "Stop the process that runs hosted sidecars",
          gateway::cli::syntax::strict("[options]"),
          "An agent starts this process for its hosted sidecars, and it keeps running while the "
          "agent restarts. -stop terminates it at once, which resets its connections and frees its "
          "ports. Stop the agent first, or it starts another one.",
          "$0 connect sidecar-host -stop -data-dir=/var/lib/troupe",
          run_sidecar_host_command};
}

}  // namespace troupe::agent
