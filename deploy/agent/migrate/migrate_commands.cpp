// The migrate commands.
#include <algorithm>
#include <array>
#include <limits>
#include <map>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "actors/system/text_file.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/migrate/check_step.hpp"
#include "deploy/agent/migrate/compare.hpp"
#include "deploy/agent/migrate/export/export_files.hpp"
#include "deploy/agent/migrate/final_snapshot.hpp"
#include "deploy/agent/migrate/findings.hpp"
#include "deploy/agent/migrate/responses.hpp"
#include "deploy/agent/node/preflight.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::agent {

namespace migrate {

namespace {

namespace cli = gateway::cli;

constexpr int exit_with_findings = 2;
constexpr const char* scratch_help = "Directory for temporary copies of the snapshots.";

int run_check(cli::command_context& ctx) {
  step_options options;
  options.add_flags(ctx.flags);
  ctx.flags.variable("TMPDIR", scratch_help);
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  options.goes_back = !options.consul_version.empty();
  if (const auto version = options.export_version(); !version)
    return ctx.usage_error(version.error().detail);
  auto report = check_next_step(ctx, options);
  if (!report) {
    cli::failed_request(ctx, "Error querying Consul", report.error());
    return ctx.fail(
        "If a move of the servers is unfinished, `troupe migrate servers -dry-run` says where it "
        "stands.");
  }
  auto& found = report->found;
  if (options.goes_back && report->servers_are_consul)
    found.next_step =
        "none for these servers, which run Consul. Move other datacenters back, and then restart "
        "the clients with Consul.";
  const bool has_files = !options.paths.empty() && report->servers_are_consul;
  if (const auto config =
          has_files ? preflight(options.paths, {}, consul_state::allowed) : messages::failure{};
      config && !config->server) {
    if (report->is_local && report->agent_is_consul && is_local_client(*config)) {
      findings host;
      check_configuration(config, report->datacenter, host);
      check_host(ctx.client, *config, host);
      host.print_for_host(found, options.paths, ctx.is_json(), ctx);
      return host.is_ready() ? 0 : exit_with_findings;
    }
    check_configuration(config, report->datacenter, found);
    if (report->agent_is_consul)
      found.add({severity::note, "configuration",
                 "This client was not checked for running under Consul's servers.",
                 "Run the check on its host, without -datacenter. " + config->data_dir +
                     " must be the running agent's data directory."});
  }
  found.print(ctx.is_json(), ctx,
              report->servers_are_consul ? "migrate"
              : options.goes_back        ? "move back"
                                         : "go on");
  return found.is_ready() ? 0 : exit_with_findings;
}

int run_save(cli::command_context& ctx) {
  step_options step{.paths = {}, .goes_back = true};
  save_options options;
  bool force = false;
  step.add_flags(ctx.flags);
  ctx.flags
      .add("stop", &options.stop_command,
           "Shell command that kills one server, with its node name as $1 and its IP address as "
           "$2. Default: wait for you to do it.")
      .add("timeout", &options.timeout, "Time to wait for the servers to stop.")
      .add("force", &force,
           "Go on despite what `migrate check` finds, and despite a follower's sessions. The "
           "snapshot must still be final.")
      .variable("TMPDIR", scratch_help);
  if (const auto done = ctx.parse())
    return *done;
  if (!ctx.client.datacenter().empty())
    return ctx.usage_error("This command takes no -datacenter.");
  options.file = ctx.flags.rest().front();
  options.accepts_lost_locks = force;
  std::string next;
  options.check = [&]() -> messages::result<void> {
    const auto report = check_next_step(ctx, step);
    if (!report)
      return report.error();
    next = report->after_save;
    if (report->has_snapshot && (force || (report->found.is_ready() && report->servers_are_next)))
      return {};
    report->found.print(false, ctx);
    return messages::failure{messages::errc::failed,
                             report->has_snapshot
                                 ? "these servers are not ready to move; see above, or give -force"
                                 : "cannot read a snapshot; see above"};
  };
  if (const auto saved = save_final_snapshot(ctx, options); !saved)
    return cli::failed_request(ctx, "Error saving the final snapshot", saved.error());
  ctx.out(
      fmt::format("All servers have stopped, and {} has every acknowledged write. It is outdated "
                  "if they start again.\n{}\n",
                  options.file, boost::algorithm::replace_all_copy(next, "FILE", options.file)));
  return 0;
}

int run_export(cli::command_context& ctx) {
  std::string version;
  std::string output;
  std::string directory;
  bool accepts_loss = false;
  snapshot_target input;
  add_decrypt_flag(ctx, input);
  ctx.flags
      .add("consul-version", &version,
           "Version of Consul that will read it, from 1.14 to 1.22. Required.")
      .add("output", &output, "Snapshot file to write, for `consul snapshot restore`.")
      .add("data-dir", &directory, "Data directory of a stopped server, for Consul to start from.")
      .add("accept-loss", &accepts_loss, "Leave out what Consul cannot hold.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  if (output.empty() == directory.empty())
    return ctx.usage_error("Give either -output or -data-dir.");
  const auto target = parse_export_version(version);
  if (!target)
    return ctx.usage_error(target.error().detail);
  auto source = saved_state::open(ctx.flags.rest().front(), ctx, input);
  if (source && source->conversion())
    return cli::wrong_usage(ctx, "this is a snapshot of Consul already");
  findings found;
  const auto state = source ? export_state(*source, *target, accepts_loss, found) : source.error();
  if (!state)
    return cli::failed_request(ctx, "Error reading the snapshot", state.error());
  if (!found.empty())
    found.print(false, ctx, "export");
  if (!found.is_ready()) {
    ctx.err("Nothing was written.\n");
    return exit_with_findings;
  }
  if (!output.empty()) {
    if (const auto written = write_consul_snapshot(*state, output); !written)
      return cli::failed_request(ctx, "Error exporting", written.error());
    ctx.out(fmt::format("Wrote {} for `consul snapshot restore`\n", output));
    return 0;
  }
  const auto aside = write_consul_directory(*state, directory);
  if (!aside)
    return cli::failed_request(ctx, "Error exporting", aside.error());
  ctx.out(fmt::format("Consul can start from {}. Its voters:\n", directory));
  for (const auto& voter : state->voters)
    ctx.out(fmt::format("  {}  {}  {}\n", voter.node(), voter.address(), voter.id()));
  if (!aside->empty())
    ctx.out(fmt::format("The earlier state is in {}\n", *aside));
  return 0;
}

// The flags of a second API client, named -consul-*.
class consul_flags {
 public:
  void add_to(messages::go_flags& flags) {
    flags.heading("Consul API Options");
    for (const char* name : {"http-addr", "token", "token-file", "ca-file", "ca-path",
                             "client-cert", "client-key", "tls-server-name"})
      flags.add(std::string("consul-") + name, &values_[name],
                fmt::format("As -{}, for the Consul agent.", name));
  }

  bool has_address() const { return values_.at("http-addr").has_value(); }

  messages::result<cli::api_client> client_for(const snapshot_target& target) const {
    const auto& datacenter =
        target.renamed_from.empty() ? target.client->datacenter() : target.renamed_from;
    std::vector<std::string> args{"-datacenter=" + datacenter};
    if (values_.at("token"))
      args.emplace_back("-token-file=");  // the environment's would take precedence
    for (const auto& [name, value] : values_) {
      if (value)
        args.push_back(fmt::format("-{}={}", name, *value));
    }
    cli::api_client client;
    messages::go_flags flags;
    client.add_flags(flags);
    const auto parsed = flags.parse(args);
    return parsed ? messages::result<cli::api_client>(client) : parsed.error();
  }

 private:
  std::map<std::string, std::optional<std::string>> values_;
};

// Returns whether nothing is lost.
bool print_comparison(comparison& kinds, const std::vector<std::string>& not_imported, bool as_json,
                      const cli::terminal& with) {
  namespace json = boost::json;
  constexpr auto row = "{:<16}{:>10}{:>10}{:>10}{:>10}{:>10}\n";
  auto table = fmt::format(row, "Kind", "Same", "Missing", "Changed", "Added", "Expected");
  std::string lines;
  json::object counts;
  json::array differences;
  std::uint64_t losses = not_imported.size();
  for (auto& [kind, of] : kinds) {
    auto& n = of.counts;
    losses += n["missing"] + n["changed"];
    table +=
        fmt::format(row, kind, n["same"], n["missing"], n["changed"], n["added"], n["expected"]);
    counts[kind] = json::value_from(n);
    for (const auto& [name, change, detail, session] : of.listed) {
      differences.push_back(
          json::object{{"Kind", kind}, {"Name", name}, {"Change", change}, {"Detail", detail}});
      lines += fmt::format("{}: {} {}{}\n", change, kind, messages::go_quote(name),
                           detail.empty() ? "" : " (" + detail + ")");
    }
  }
  for (const auto& each : not_imported)
    lines += "not imported: " + each + "\n";
  if (as_json)
    cli::show_json(json::value(json::object{{"Verified", losses == 0},
                                            {"Counts", counts},
                                            {"Differences", differences},
                                            {"NotImported", json::value_from(not_imported)}}),
                   with);
  else
    with.out(fmt::format("{}\n{}{}\n", table, lines,
                         losses == 0
                             ? "Verified: nothing is missing or changed"
                             : fmt::format("Not verified. Missing or changed: {}", losses)));
  return losses == 0;
}

// What never reached the converted state, and so cannot show in a comparison with it.
std::vector<std::string> left_out_of(const saved_state& state) {
  const auto& report = state.conversion();
  if (!report)
    return {};
  auto all = report->blockers;
  std::ranges::copy_if(report->warnings, std::back_inserter(all), [&](const std::string& text) {
    return report->kinds.at(text) != storage::consul::loss_kind::none;
  });
  return all;
}

// Empty: there are none.
messages::result<boost::json::object> recorded_responses(const std::string& snapshot,
                                                         const cli::terminal& with) {
  const auto file = responses_beside(snapshot).string();
  if (std::error_code error; !std::filesystem::exists(file, error) && !error) {
    with.err(
        fmt::format("Warning: comparing only the stored records, because {} is missing. To "
                    "compare responses too, give -consul-http-addr.\n",
                    file));
    return boost::json::object();
  }
  const auto text =
      actors::read_file(file, {.bytes_max = std::numeric_limits<std::uint32_t>::max()});
  return text ? cli::parse_object(*text) : text.error();
}

int run_verify(cli::command_context& ctx) {
  consul_flags consul;
  std::string file;
  std::uint64_t listed_max = 20;
  snapshot_target target{&ctx.client};
  add_decrypt_flag(ctx, target);
  ctx.flags
      .add("snapshot", &file,
           "Snapshot file to compare with: Consul's, or after a move back troupe's.")
      .add("from-datacenter", &target.renamed_from,
           "Consul's name of the datacenter, if the restore renamed it.")
      .add("list", &listed_max, "Differences to list of each kind and change. All are counted.")
      .variable("TMPDIR", scratch_help);
  ctx.add_format_flag();
  consul.add_to(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  if (file.empty() != consul.has_address())
    return ctx.usage_error("Give either -snapshot or -consul-http-addr.");
  if (file.empty() && target.filter)
    return ctx.usage_error("-filter needs -snapshot.");
  auto after = saved_state::download(ctx.client, ctx);
  if (after && after->conversion() && file.empty())
    return cli::wrong_usage(ctx, "-http-addr is a Consul agent; it must name a troupe agent");
  if (!after)
    return cli::failed_request(ctx, "Not verified: error reading troupe's data", after.error());
  const auto other = consul.client_for(target);
  if (!other)
    return ctx.usage_error(other.error().detail);
  auto before = file.empty() ? saved_state::download(*other, ctx, target)
                             : saved_state::open(file, ctx, target);
  if (!before)
    return cli::failed_request(ctx, "Not verified: error reading Consul's data", before.error());
  if (before->conversion() && after->conversion())
    return cli::wrong_usage(
        ctx,
        "-http-addr is a Consul agent; it must name a troupe agent, unless -snapshot is troupe's");
  if (!before->conversion() && !after->conversion())
    return cli::wrong_usage(
        ctx, file.empty() ? "-consul-http-addr is a troupe agent; it must name a Consul agent"
                          : "-snapshot is a snapshot of troupe; it must be one of Consul");
  auto kinds = compare(*before, *after, listed_max);
  if (!kinds)
    return cli::failed_request(ctx, "Not verified: error reading a snapshot", kinds.error());
  const auto responses = file.empty() ? read_responses(*other) : recorded_responses(file, ctx);
  auto compared = responses
                      ? compare_responses({*responses, ctx.client, before->conversion().has_value(),
                                           !target.renamed_from.empty()},
                                          listed_max)
                      : responses.error();
  if (!compared)
    return cli::failed_request(ctx, "Not verified: error reading the responses", compared.error());
  if (!responses->empty())
    (*kinds)["response"] = *std::move(compared);
  return print_comparison(*kinds, left_out_of(*before), ctx.is_json(), ctx) ? 0
                                                                            : exit_with_findings;
}

}  // namespace

}  // namespace migrate

std::vector<gateway::cli::command> migrate_commands() {
  return {
      {"migrate check", "Report where a migration stands, and what would stop its next step",
       gateway::cli::syntax::strict("[options]"),
       "Reads an agent's settings, the members and a snapshot, and optionally configuration files. "
       "Reports what would not carry over, each with a remedy, and prints the next step. With "
       "-consul-version it checks the way back. It changes nothing, but the snapshot needs a "
       "management token.\n\n"
       "On a client's host, with its configuration, it also probes the servers' RPC port, and "
       "reports whether troupe can replace that one agent. Only this part then decides the exit "
       "code, and it needs no management token.\n\n"
       "Exits with 0 if nothing blocks the "
       "migration and every check ran, with 2 if not, and with 1 on an error.",
       "$0 migrate check -config-dir=/etc/consul.d\n$0 migrate check -format=json",
       migrate::run_check},
      {"migrate export", "Convert a snapshot for Consul",
       gateway::cli::syntax::strict("[options] SNAPSHOT"),
       "Writes a snapshot of troupe as one that Consul restores, or into a data directory that "
       "Consul starts from. There it moves troupe's state aside, and deletes nothing.\n\nIt lists "
       "what Consul cannot hold, and exits with 2 unless that is accepted. It never widens access.",
       "$0 migrate export -consul-version=1.14 -output=consul.snap back.snap\n$0 migrate export "
       "-consul-version=1.14 -data-dir=/opt/consul back.snap",
       migrate::run_export},
      {"migrate save", "Stop the servers and save their final snapshot",
       gateway::cli::syntax::strict("[options] FILE"),
       "For servers without systemd. Run it on the leader, of Consul or troupe, with a management "
       "token. It runs `migrate "
       "check`, and then has the servers stopped in a safe order. It writes FILE only if all have "
       "stopped and no write was acknowledged after the snapshot.\n\nAfter a failure, start the "
       "stopped servers and run it again.",
       "$0 migrate save final.snap\n$0 migrate save -stop='ssh $2 pkill -KILL -x consul' "
       "final.snap",
       migrate::run_save},
      {"migrate verify", "Compare troupe's data with Consul's",
       gateway::cli::syntax::strict("[options]"),
       "Compares the records and responses of a troupe datacenter with a Consul snapshot or a "
       "running Consul, and lists the "
       "differences by kind and name, without values or secrets. It needs a management token. "
       "The environment variables apply to both sides.\n\nExits with 0 if nothing is missing or "
       "changed, with 2 if something is, and with 1 on an error.",
       "$0 migrate verify -snapshot=consul.snap\n"
       "$0 migrate verify -consul-http-addr=10.0.0.1:8500 -consul-token-file=consul.token",
       migrate::run_verify},
  };
}

}  // namespace troupe::agent
