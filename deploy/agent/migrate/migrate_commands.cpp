// migrate check, migrate verify.
#include <algorithm>
#include <array>
#include <map>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/migrate/compare.hpp"
#include "deploy/agent/migrate/findings.hpp"
#include "deploy/agent/node/preflight.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::agent {

namespace migrate {

namespace {

namespace cli = gateway::cli;

constexpr int exit_with_findings = 2;
constexpr const char* scratch_help = "Directory for temporary copies of the snapshots.";

int run_check(cli::command_context& ctx) {
  std::vector<std::string> paths;
  ctx.flags
      .add("config-dir", &paths, "Directory of an agent's configuration files. May be repeated.")
      .add("config-file", &paths, "Configuration file of an agent. May be repeated.")
      .variable("TMPDIR", scratch_help);
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  if (!ctx.flags.rest().empty())
    return ctx.usage_error("This command takes no arguments.");
  findings found;
  const auto local = check_agent(ctx.client, found);
  if (!local)
    return cli::failed_request(ctx, "Error querying Consul", local.error());
  const auto datacenter = ctx.client.datacenter().empty() ? *local : ctx.client.datacenter();
  auto nodes = check_stored_data(ctx.client, found, ctx);
  if (datacenter == *local)
    check_members(ctx.client, std::move(nodes), found);
  else
    found.add({severity::unchecked, "agent", "The agents of " + datacenter + " were not checked.",
               "Run the check against an agent of that datacenter, with agent:read."});
  if (paths.empty()) {
    found.add({severity::note, "configuration", "No configuration files were given.",
               "Run the check with -config-dir on each kind of host."});
  } else if (const auto config = preflight(paths, {}, consul_state::allowed);
             config && datacenter == *local && is_local_client(*config)) {
    findings host;
    check_configuration(config, datacenter, host);
    check_host(ctx.client, *config, host);
    host.print_for_host(found, paths, ctx.is_json(), ctx);
    return host.is_ready() ? 0 : exit_with_findings;
  } else {
    check_configuration(config, datacenter, found);
    if (config && !config->server)
      found.add({severity::note, "configuration",
                 "This client was not checked for running under Consul's servers.",
                 "Run the check on its host, without -datacenter."});
  }
  found.print(ctx.is_json(), ctx);
  return found.is_ready() ? 0 : exit_with_findings;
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

  messages::result<saved_state> download(const snapshot_target& target,
                                         const cli::terminal& with) const {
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
    return parsed ? saved_state::download(client, with, target) : parsed.error();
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

int run_verify(cli::command_context& ctx) {
  consul_flags consul;
  std::string file;
  std::uint64_t listed_max = 20;
  snapshot_target target{&ctx.client};
  ctx.flags.add("snapshot", &file, "Consul snapshot file to compare with.")
      .add("from-datacenter", &target.renamed_from,
           "Consul's name of the datacenter, if the restore renamed it.")
      .add("list", &listed_max, "Differences to list of each kind and change. All are counted.")
      .variable("TMPDIR", scratch_help);
  ctx.add_format_flag();
  consul.add_to(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  if (!ctx.flags.rest().empty() || file.empty() != consul.has_address())
    return ctx.usage_error("Give either -snapshot or -consul-http-addr.");
  auto after = saved_state::download(ctx.client, ctx);
  if (after && after->conversion())
    return cli::wrong_usage(ctx, "-http-addr is a Consul agent; it must name a troupe agent");
  if (!after)
    return cli::failed_request(ctx, "Not verified: error reading troupe's data", after.error());
  auto before = file.empty() ? consul.download(target, ctx) : saved_state::open(file, ctx, target);
  if (!before)
    return cli::failed_request(ctx, "Not verified: error reading Consul's data", before.error());
  if (!before->conversion())
    return cli::wrong_usage(
        ctx, file.empty() ? "-consul-http-addr is a troupe agent; it must name a Consul agent"
                          : "-snapshot is a snapshot of troupe; it must be one of Consul");
  auto kinds = compare(*before, *after, listed_max);
  if (!kinds)
    return cli::failed_request(ctx, "Not verified: error reading a snapshot", kinds.error());
  return print_comparison(*kinds, left_out_of(*before), ctx.is_json(), ctx) ? 0
                                                                            : exit_with_findings;
}

}  // namespace

}  // namespace migrate

std::vector<gateway::cli::command> migrate_commands() {
  return {
      {"migrate check", "Report what would not carry over from Consul", "[options]",
       "Reads a running Consul's settings, members and a snapshot, and optionally an agent's "
       "configuration files. Reports what troupe does not support, each with a remedy. It changes "
       "nothing, but the snapshot needs a management token.\n\n"
       "On a client's host, with its configuration, it also probes the servers' RPC port, and "
       "reports whether troupe can replace that one agent. Only this part then decides the exit "
       "code, and it needs no management token.\n\n"
       "Exits with 0 if nothing blocks the "
       "migration and every check ran, with 2 if not, and with 1 on an error.",
       "$0 migrate check -config-dir=/etc/consul.d\n$0 migrate check -format=json",
       migrate::run_check},
      {"migrate verify", "Compare troupe's data with Consul's", "[options]",
       "Compares a datacenter of troupe with a Consul snapshot or a running Consul, and lists the "
       "differences by kind and name, without values or secrets. It needs a management token. "
       "The environment variables apply to both sides.\n\nExits with 0 if nothing is missing or "
       "changed, with 2 if something is, and with 1 on an error.",
       "$0 migrate verify -snapshot=consul.snap\n"
       "$0 migrate verify -consul-http-addr=10.0.0.1:8500 -consul-token-file=consul.token",
       migrate::run_verify},
  };
}

}  // namespace troupe::agent
