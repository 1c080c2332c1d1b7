// The commands that switch hosts between Consul and troupe.
#include <array>
#include <cstdlib>

#include <boost/algorithm/string/trim.hpp>
#include <fmt/format.h>

#include "actors/system/text_file.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/migrate/cutover/agent_host.hpp"
#include "deploy/agent/migrate/cutover/client_switch.hpp"
#include "deploy/agent/migrate/cutover/server_data.hpp"
#include "deploy/agent/migrate/cutover/server_move.hpp"
#include "deploy/agent/migrate/cutover/server_steps.hpp"

namespace troupe::agent {

namespace migrate {

namespace {

namespace cli = gateway::cli;

constexpr const char* unit_help = "The systemd unit of the Consul agent.";
constexpr const char* target_help = "Program to run from now on: troupe or consul.";
constexpr const char* dry_run_help = "Say where things stand and what would be done, and stop.";
constexpr const char* bad_target = "-to must be troupe or consul.";

int exit_code_of(const cli::command_context& ctx, const messages::result<void>& done) {
  if (done)
    return 0;
  ctx.err("Error: " + done.error().detail + "\n");
  return done.error().code == messages::errc::conflict ? 2 : 1;
}

// Of a flag that has been parsed, or else of its variable.
std::string setting_of(const cli::command_context& ctx, const std::string& flag,
                       const char* variable) {
  const char* inherited = std::getenv(variable);
  std::string value = inherited != nullptr ? inherited : "";
  for (auto each = ctx.args.begin(); each != ctx.args.end(); ++each) {
    const auto word = each->substr(each->starts_with("--") ? 1 : 0);
    if (word.starts_with("-" + flag + "="))
      value = word.substr(flag.size() + 2);
    else if (word == "-" + flag && std::next(each) != ctx.args.end())
      value = *++each;
  }
  return value;
}

// The token's file is read here. The TLS files are read on each server.
messages::result<std::vector<std::string>> forwarded_flags(const cli::command_context& ctx) {
  const auto file = setting_of(ctx, "token-file", "CONSUL_HTTP_TOKEN_FILE");
  const auto token =
      file.empty() ? setting_of(ctx, "token", "CONSUL_HTTP_TOKEN") : actors::read_text_file(file);
  if (!token)
    return token.error();
  std::vector<std::string> flags{"-token-file=", "-token=" + boost::algorithm::trim_copy(*token)};
  for (const auto& [flag, variable] : {std::pair("ca-file", "CONSUL_CACERT"),
                                       {"ca-path", "CONSUL_CAPATH"},
                                       {"client-cert", "CONSUL_CLIENT_CERT"},
                                       {"client-key", "CONSUL_CLIENT_KEY"},
                                       {"tls-server-name", "CONSUL_TLS_SERVER_NAME"}})
    flags.push_back(fmt::format("-{}={}", flag, setting_of(ctx, flag, variable)));
  return flags;
}

void add_move_flags(cli::command_context& ctx, move_options& options) {
  ctx.flags
      .add("run", &options.shell.command,
           "Shell command that runs a command as root on a server, and forwards standard input and "
           "output. $1 is the node name, $2 the IP address, and $3 the command, which is "
           "appended if you leave it out.")
      .add("troupe-binary", &options.shell.troupe, "troupe's program on the servers.")
      .add("unit", &options.unit, unit_help)
      .add("timeout", &options.shell.timeout, "Time to wait for each step.")
      .add("dry-run", &options.is_dry_run, dry_run_help);
}

int run_on_servers(const cli::command_context& ctx, move_options& options,
                   messages::result<void> (*work)(const cli::command_context&,
                                                  const move_options&)) {
  if (!ctx.client.datacenter().empty())
    return ctx.usage_error("This command takes no -datacenter. Run it in that datacenter.");
  auto flags = forwarded_flags(ctx);
  if (!flags)
    return exit_code_of(ctx, flags.error());
  options.client_flags = *std::move(flags);
  return exit_code_of(ctx, work(ctx, options));
}

int run_switch(cli::command_context& ctx) {
  switch_options options;
  std::string target = "troupe";
  ctx.flags.add("to", &target, target_help)
      .add("unit", &options.unit, unit_help)
      .add("timeout", &options.timeout, "Time for the new program to reach a leader.")
      .add("dry-run", &options.is_dry_run, dry_run_help)
      .add("force", &options.force, "Go on despite what the check finds.");
  if (const auto done = ctx.parse())
    return *done;
  if (!parse_program(target))
    return ctx.usage_error(bad_target);
  if (!ctx.client.datacenter().empty())
    return ctx.usage_error("This command takes no -datacenter.");
  options.target = *parse_program(target);
  options.has_address = ctx.flags.given("http-addr");
  return exit_code_of(ctx, switch_client(ctx, options));
}

int run_servers(cli::command_context& ctx) {
  move_options options;
  std::string target = "troupe";
  add_move_flags(ctx, options);
  ctx.flags.add("to", &target, target_help)
      .add("force", &options.force,
           "Go on despite what the check finds, and let a stopped server lose its sessions.")
      .add("accept-loss", &options.accepts_loss,
           "On the way back, accept the loss of what Consul cannot hold.")
      .add("serve-consul", &options.serves_consul,
           "Leave clients on Consul, and serve them. Each needs use_streaming_backend = false.")
      .variable("TMPDIR", "Directory for temporary copies of the snapshot.");
  if (const auto done = ctx.parse())
    return *done;
  if (!parse_program(target))
    return ctx.usage_error(bad_target);
  if (options.shell.command.empty())
    return ctx.usage_error("Give -run, such as -run='ssh root@$2'.");
  options.target = *parse_program(target);
  return run_on_servers(ctx, options, move_servers);
}

messages::result<void> abort_in_directory(const cli::command_context& ctx, const std::string& path,
                                          bool is_dry_run) {
  const auto state = find_consul_state(path);
  auto done = state && !is_dry_run ? restore_consul_state(path) : messages::result<void>();
  if (!state || !done)
    return state ? done : state.error();
  ctx.out(fmt::format("Consul {} from its state in {}\n",
                      is_dry_run ? "would start" : "can now start", state->string()));
  return {};
}

int run_abort(cli::command_context& ctx) {
  move_options options;
  std::string directory;
  add_move_flags(ctx, options);
  ctx.flags.add(
      "data-dir", &directory,
      "In place of -run: the data directory of one stopped server that was moved by hand.");
  if (const auto done = ctx.parse())
    return *done;
  if (options.shell.command.empty() == directory.empty())
    return ctx.usage_error("Give either -run or -data-dir.");
  return directory.empty()
             ? run_on_servers(ctx, options, abort_move)
             : exit_code_of(ctx, abort_in_directory(ctx, directory, options.is_dry_run));
}

int run_step(cli::command_context& ctx) {
  if (const auto done = ctx.parse_without_client())
    return *done;
  if (::isatty(STDIN_FILENO) != 0)
    return ctx.usage_error(
        "Only `migrate servers` and `migrate abort` run this, without a terminal.");
  return serve_step(ctx);
}

}  // namespace

}  // namespace migrate

std::vector<gateway::cli::command> cutover_commands() {
  using gateway::cli::syntax;
  return {
      {"migrate abort", "Give up an unfinished move of the servers", syntax::strict("[options]"),
       "Returns the servers to the program that they ran before `migrate servers`, with the state "
       "that they had. It refuses once the new program may have accepted a write.",
       "$0 migrate abort -run='ssh root@$2'\n$0 migrate abort -data-dir=/opt/consul",
       migrate::run_abort},
      {"migrate servers", "Move a datacenter's servers to troupe, or back",
       syntax::strict("[options]"),
       "Checks the servers, stops them around a final snapshot, and starts the other program from "
       "it in the same systemd units. It needs a management token. After an interruption, run it "
       "again. If it fails, it returns to the old program where that loses nothing.\n\nExits with "
       "2 "
       "if the check finds a blocker, and with 1 on an error.",
       "$0 migrate servers -run='ssh root@$2' -dry-run\n$0 migrate servers -run='ssh $2 sudo' "
       "-to=consul",
       migrate::run_servers},
      {"migrate step", "Do one step of a move on this server", syntax::strict(""),
       "`migrate servers` and `migrate abort` run this on each server. It reads its request from "
       "standard input.",
       "$0 migrate step <request", migrate::run_step},
      {"migrate switch", "Switch this client host to troupe, or back", syntax::strict("[options]"),
       "Checks the client, changes the program of its systemd unit, and restarts it without "
       "leaving the cluster. The change lasts across reboots. If the new program reaches no "
       "leader, the old one runs again. Run it as root; after an interruption, run it again.\n\n"
       "Exits with 2 if the check finds a blocker, and with 1 on an error.",
       "$0 migrate switch -dry-run\n$0 migrate switch\n$0 migrate switch -to=consul",
       migrate::run_switch},
  };
}

}  // namespace troupe::agent
