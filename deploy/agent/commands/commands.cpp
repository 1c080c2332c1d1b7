#include "deploy/agent/commands/commands.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>

#include <fmt/format.h>
#include <google/protobuf/stubs/logging.h>
#include <spdlog/spdlog.h>

#include "actors/system/crash/crash_handler.hpp"
#include "actors/system/open_files.hpp"
#include "actors/system/reload_signal.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/config/agent_config.hpp"
#include "deploy/agent/config/agent_flags.hpp"
#include "deploy/agent/config/settings_report.hpp"
#include "deploy/agent/enrollment/enrolled_start.hpp"
#include "deploy/agent/logging/log_lines.hpp"
#include "deploy/agent/node/development_directory.hpp"
#include "deploy/agent/node/node.hpp"
#include "deploy/agent/node/preflight.hpp"
#include "deploy/agent/node/service_manager.hpp"
#include "deploy/agent/node/signals.hpp"
#include "gateway/cli/argument_check.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/help.hpp"
#include "messages/error_reason.hpp"
#include "messages/version.hpp"

namespace troupe::agent {

namespace {

using gateway::cli::command;
using gateway::cli::command_context;
using gateway::cli::syntax;
using gateway::cli::terminal;

int refuse(const terminal& with, const std::string& why) {
  with.err("==> " + why + "\n");
  return 1;
}

std::string yes_or_no(bool value) {
  return value ? "true" : "false";
}

void greet(const node& running, const terminal& with) {
  const auto& config = running.config();
  const std::vector<std::pair<std::string, std::string>> lines{
      {"Version",
       fmt::format("'{}' (troupe {})", messages::consul_version, messages::troupe_version)},
      {"Node ID", fmt::format("'{}'", running.id())},
      {"Node name", fmt::format("'{}'", config.node_name)},
      {"Datacenter",
       fmt::format("'{}' (Segment: '{}')", config.datacenter, config.server ? "<all>" : "")},
      {"Server",
       fmt::format("{} (Bootstrap: {})", yes_or_no(config.server), yes_or_no(config.bootstrap))},
      {"Client Addr",
       fmt::format("[{}] (HTTP: {}, HTTPS: {}, gRPC: {}, gRPC-TLS: {}, DNS: {})",
                   fmt::join(config.addresses.http, " "), config.ports.http, config.ports.https,
                   config.ports.grpc, config.ports.grpc_tls, config.ports.dns)},
      {"Cluster Addr",
       fmt::format("{} (LAN: {}, WAN: {})", config.advertise_addr, config.ports.serf_lan,
                   config.server ? config.ports.serf_wan : -1)},
      {"Gossip Encryption", yes_or_no(running.gossip_is_encrypted())},
      {"ACL Enabled", yes_or_no(config.acl.enabled)},
  };
  with.out("==> Starting Consul agent...\n");
  for (const auto& [name, value] : lines)
    with.out(fmt::format("{:>17}: {}\n", name, value));
  with.out("\n==> Log data will now stream in as it occurs:\n\n");
}

enum class shutdown_kind : std::uint8_t {
  stop,
  stop_for_restart,
  leave_on_signal,
  leave_on_request
};

shutdown_kind wait_for_the_end(node& running, signals& requests) {
  using enum shutdown_kind;
  const auto& config = running.config();
  for (;;) {
    switch (requests.next()) {
      case request_to_agent::reload:
        running.reload([sender = requests.last_value()](const messages::result<void>& outcome) {
          actors::send_reload_result(sender, outcome);
        });
        break;
      case request_to_agent::metrics:
        running.log_metrics();
        break;
      case request_to_agent::leave:
        actors::log::info("agent: graceful leave requested");
        running.stop_listening();
        return leave_on_request;
      case request_to_agent::give_up:
        return stop;
      case request_to_agent::interrupt:
        return config.skip_leave_on_interrupt ? stop : leave_on_signal;
      case request_to_agent::terminate:
        // Leaving would take the instances behind them out of the catalog.
        if (!config.server && !config.source.has_leave_on_terminate() &&
            running.has_lasting_sidecars()) {
          actors::log::info("agent: not leaving the cluster, as hosted sidecars keep running");
          return stop_for_restart;
        }
        return config.leave_on_terminate ? leave_on_signal : stop;
    }
  }
}

messages::failure stopped_without_leaving() {
  return {messages::errc::unavailable, "the agent is stopping without leaving"};
}

// Returns the exit code. `outcome` is the response to any leave request.
int shut_down(node& running, shutdown_kind kind, std::promise<messages::result<void>>& outcome) {
  tell_stopping();
  signals::force_the_end_if_asked_again();
  if (kind == shutdown_kind::stop || kind == shutdown_kind::stop_for_restart) {
    outcome.set_value(stopped_without_leaving());
    running.drain();
    return kind == shutdown_kind::stop ? 1 : 0;
  }
  const auto left = running.leave();
  if (kind == shutdown_kind::leave_on_request) {
    signals::force_the_end_if_asked_again();  // restarts the timeout
    running.retire_sidecars();
  }
  outcome.set_value(left);
  if (left)
    return 0;
  actors::log::error("agent: {}", left.error().detail);
  if (kind == shutdown_kind::leave_on_signal)
    return 1;
  signals::cancel_shutdown_timeout();
  while (!running.await_removal())
    actors::log::warn("agent: this server keeps voting until it is removed, or gets SIGTERM");
  return 0;
}

// Whoever cannot read or write a message says so in its own words; what ends the agent is named.
void log_of_protobuf(google::protobuf::LogLevel level, const char* /*file*/, int /*line*/,
                     const std::string& text) {
  if (level == google::protobuf::LOGLEVEL_FATAL)
    spdlog::critical("agent: {}", text);
}

messages::result<void> write_pid(const std::string& path) {
  if (path.empty())
    return {};
  std::ofstream file(path);
  file << getpid();
  file.close();
  if (!file)
    return messages::failure{messages::errc::io, fmt::format("Could not write pid file {}", path)};
  return {};
}

// A data directory is exported first. The result holds that snapshot.
messages::result<std::unique_ptr<development_directory>> prepare_drill(agent_config& config,
                                                                       const terminal& with) {
  if (!config.drill.empty())
    config.warnings = {
        "this is a drill: the copy is deleted at exit, and is served without TLS, on loopback "
        "only"};
  std::error_code ignored;
  if (!config.drill.empty() && !std::filesystem::exists(config.drill, ignored))
    return messages::failure{messages::errc::bad_request, config.drill + " is missing"};
  if (!std::filesystem::is_directory(config.drill, ignored))
    return std::unique_ptr<development_directory>();
  auto folder = development_directory::make(false);
  if (!folder)
    return folder;
  const auto file = ((*folder)->path() / "drill.snap").string();
  const auto exported = export_data_directory(config.drill, file, true, with);
  if (!exported)
    return exported.error();
  with.out(*exported);
  config.source.mutable_bootstrap_snapshot()->set_path(file);
  config.source.mutable_bootstrap_snapshot()->clear_filter();
  return folder;
}

// A variable, not a flag, so that it works with any command line of a service manager.
bool is_validate_only() {
  const char* value = std::getenv("TROUPE_VALIDATE_ONLY");
  return value != nullptr && std::string_view(value) == "1";
}

int run_agent(command_context& ctx) {
  if (ctx.see_flags) {
    see_agent_flags(ctx.see_flags);
    return 0;
  }
  if (auto ready = actors::crash::report_crashes("agent"); !ready)
    return refuse(ctx, ready.error().detail);
  auto config = parse_agent_command_line(ctx.args);
  if (!config) {
    if (config.error().reason == messages::error_reason::help_requested) {
      see_agent_flags(
          [&](const auto& flags) { ctx.out(gateway::cli::help_of(ctx.self, flags, ctx.program)); });
      return 0;
    }
    return refuse(ctx, config.error().detail);
  }
  // Only a warning: the agent may have run with these flags for long.
  see_agent_flags([&ctx](const auto& flags) {
    const gateway::cli::split_line line(ctx.self.arguments, flags, ctx.args);
    for (const auto& each : gateway::cli::flags_taken_as_values(line, false))
      ctx.err("Warning: " + each.text + ". " + each.suggestion + "\n");
  });
  if (is_validate_only()) {
    const auto valid = preflight_start(*std::move(config));
    ctx.out(valid ? "Configuration is valid!\n" : "");
    return valid ? 0 : refuse(ctx, valid.error().detail);
  }
  actors::allow_many_files();
  if (auto ready = set_up_log(config->log()); !ready)
    return refuse(ctx, ready.error().detail);
  auto requests = signals::take_over();
  if (!requests)
    return refuse(ctx, requests.error().detail);
  google::protobuf::SetLogHandler(log_of_protobuf);

  config = prepare_enrolled_start(*std::move(config), [&](std::chrono::milliseconds pause) {
    const auto asked = (*requests)->next_within(pause);
    return !asked ||
           (*asked != request_to_agent::interrupt && *asked != request_to_agent::terminate);
  });
  if (!config)
    return refuse(ctx, config.error().detail);
  const auto drill_files = prepare_drill(*config, ctx);
  if (!drill_files)
    return refuse(ctx, "-drill: " + drill_files.error().detail);
  const std::string pid_file = config->pid_file;
  auto& agent_requests = **requests;
  std::promise<messages::result<void>> left;
  auto running = node::start(
      std::move(*config),
      {.on_leave =
           [&agent_requests, outcome = left.get_future().share()] {
             agent_requests.ask(request_to_agent::leave);
             return outcome.get();
           },
       .on_joined = tell_ready,
       .on_give_up = [&agent_requests] { agent_requests.ask(request_to_agent::give_up); }});
  if (!running)
    return refuse(ctx, running.error().detail);
  if (auto written = write_pid(pid_file); !written) {
    left.set_value(stopped_without_leaving());
    return refuse(ctx, written.error().detail);
  }
  greet(**running, ctx);
  for (const auto& warning : (*running)->config().warnings)
    actors::log::warn("agent: {}", warning);
  actors::log::info("agent: Consul agent running!");
  const int code = shut_down(**running, wait_for_the_end(**running, agent_requests), left);
  running = std::unique_ptr<node>();
  std::error_code ignored;
  if (!pid_file.empty())
    std::filesystem::remove(pid_file, ignored);
  actors::log::info("agent: Exit code: code={}", code);
  return code;
}

int validate(command_context& ctx) {
  bool quiet = false;
  bool show_settings = false;
  std::string format;
  ctx.flags.add("quiet", &quiet, "Print nothing if the configuration is valid.")
      .add("config-format", &format,
           "Format of the configuration files: hcl or json. Default: by file extension.");
  ctx.flags.add("show-settings", &show_settings,
                "Print every setting with its effective value, as JSON. Secrets are hidden.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  const auto config = preflight(ctx.flags.rest(), format);
  if (!config)
    return ctx.fail("Config validation failed: " + config.error().detail);
  if (quiet)
    return 0;
  for (const auto& warning : config->warnings)
    ctx.err(warning + "\n");
  ctx.out(show_settings ? settings_report(*config) : "Configuration is valid!\n");
  return 0;
}

}  // namespace

std::vector<command> commands() {
  std::vector<command> all{
      {"agent", "Run an agent", syntax::strict("[options]"),
       "Runs a server or client agent in the foreground until it is stopped. Flags override "
       "configuration files. SIGHUP reloads the configuration.",
       "$0 agent -dev\n$0 agent -config-dir=/etc/troupe\n$0 agent -server -bootstrap-expect=1 "
       "-data-dir=/var/lib/troupe -bind=127.0.0.1",
       run_agent},
      {"validate", "Validate configuration files", syntax::strict("[options] FILE_OR_DIRECTORY..."),
       "Checks configuration files and directories as the agent does at startup, without starting "
       "it. Pass the complete configuration. Exits with 1 if it is invalid.",
       "$0 validate /etc/troupe", validate},
      sidecar_host_command(),
      sync_kubernetes_command(),
  };
  for (auto& group : {secure_commands(), snapshot_commands(), debug_commands(), data_dir_commands(),
                      proxy_commands(), migrate_commands(), cutover_commands()})
    all.insert(all.end(), group.begin(), group.end());
  return all;
}

}  // namespace troupe::agent
