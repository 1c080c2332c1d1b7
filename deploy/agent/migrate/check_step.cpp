#include "deploy/agent/migrate/check_step.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "deploy/agent/migrate/check_consul.hpp"
#include "deploy/agent/migrate/export/exporter.hpp"
#include "deploy/agent/migrate/members.hpp"
#include "deploy/agent/node/consul_state.hpp"
#include "deploy/agent/node/preflight.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/cluster/consul_member.hpp"
#include "storage/catalog/tables.hpp"

namespace troupe::agent::migrate {

namespace {

namespace cli = gateway::cli;

// The live agents of one role in one datacenter.
struct agent_programs {
  std::vector<std::string> consul;
  std::vector<std::string> troupe;
  std::vector<std::string> closed_to_consul;  // troupe servers without serve_consul
  versions::release oldest_consul = versions::never;

  void add(const messages::Member& member) {
    const bool is_consul = messages::runs_consul(member);
    (is_consul ? consul : troupe).push_back(member.name());
    if (is_consul)
      oldest_consul =
          std::min(oldest_consul, versions::parse_release(messages::tag_of(member, "build")));
    if (!is_consul && !member.tags().contains(messages::serves_consul_tag))
      closed_to_consul.push_back(member.name());
  }
  std::string text() const {
    return fmt::format("{} on Consul, {} on troupe", consul.size(), troupe.size());
  }
};

class step_check {
 public:
  step_check(const cli::command_context& ctx, const step_options& options, step_report& report)
      : ctx_(ctx), options_(options), report_(report), found_(report.found) {}

  void run(const boost::json::object& self) {
    const auto own = cli::object_at(self, "Config");
    const auto& named = ctx_.client.datacenter();
    settings_ = cli::object_at(self, "DebugConfig");
    primary_ = cli::text_at(settings_, "PrimaryDatacenter");
    is_server_ = cli::bool_at(own, "Server");
    report_.datacenter = named.empty() ? cli::text_at(own, "Datacenter") : named;
    report_.is_local = report_.datacenter == cli::text_at(own, "Datacenter");
    report_.agent_is_consul = !cli::text_at(own, "Revision").starts_with("troupe");
    read_programs();
    auto nodes = check_data();
    if (report_.servers_are_consul)
      check_agent(ctx_.client, self, found_);
    if (!report_.is_local)
      found_.add({severity::unchecked, "agent", "The agents of " + named + " were not checked.",
                  "Run the check against an agent of that datacenter, with agent:read."});
    else if (report_.servers_are_consul)
      check_members(ctx_.client, std::move(nodes), found_);
    check_federation();
    check_server_count();
    check_server_files();
    if (!self.empty() && report_.is_local)
      found_.next_step = next_step();
    report_.after_save = after_save();
  }

 private:
  bool moves() const { return report_.servers_are_consul || options_.goes_back; }
  bool is_primary() const { return primary_.empty() || primary_ == report_.datacenter; }

  std::vector<messages::Member> live_members(bool is_wan) {
    auto members = read_members(ctx_.client, is_wan);
    if (!members) {
      found_.add({severity::unchecked, "members",
                  "The agents' programs were not checked: " + members.error().detail,
                  "Use a token with node:read on all nodes."});
      return {};
    }
    std::erase_if(*members,
                  [](const auto& each) { return each.status() != messages::Member::ALIVE; });
    return *std::move(members);
  }

  void read_programs() {
    if (!report_.is_local || report_.datacenter.empty())
      return;
    for (const auto& member : live_members(false))
      (messages::tag_of(member, "role") == "consul" ? servers_ : clients_).add(member);
    for (const auto& member : is_server_ ? live_members(true) : std::vector<messages::Member>())
      others_[messages::tag_of(member, "dc")].add(member);
    // Up to 0.13.0, only the WAN pool has the tag.
    if (others_.contains(report_.datacenter))
      servers_.closed_to_consul = others_[report_.datacenter].closed_to_consul;
    others_.erase(report_.datacenter);
    found_.stage = {fmt::format("Clients of {}: {}", report_.datacenter, clients_.text()),
                    fmt::format("Servers of {}: {}", report_.datacenter, servers_.text())};
    for (const auto& [name, servers] : others_)
      found_.stage.push_back(fmt::format("Servers of {}: {}", name, servers.text()));
    if (!servers_.consul.empty())
      found_.stage.push_back(fmt::format("Oldest Consul server: {} (supported: {} to {})",
                                         servers_.oldest_consul.text(), versions::oldest.text(),
                                         versions::newest.text()));
    if (!servers_.consul.empty() && !servers_.troupe.empty())
      found_.add({severity::blocker, "servers", "This datacenter has servers of both programs.",
                  "Finish the switch on each server, or stop those that do not belong to it."});
  }

  std::set<std::string> check_data() {
    auto state = saved_state::download(ctx_.client, ctx_);
    report_.servers_are_consul = state ? state->conversion().has_value()
                                       : report_.agent_is_consul || !servers_.consul.empty();
    messages::result<std::set<std::string>> nodes = std::set<std::string>();
    if (!state) {
      nodes = state.error();
    } else if (report_.servers_are_consul) {
      nodes = check_forward(*state);
    } else if (options_.goes_back) {
      const auto exported =
          export_state(*state, *options_.export_version(), options_.accepts_loss, found_);
      if (exported)
        check_export(*exported);
      else
        nodes = exported.error();
    }
    report_.has_snapshot = nodes.has_value();
    if (nodes)
      return *std::move(nodes);
    found_.add(
        {severity::unchecked, "snapshot",
         "The catalog, config entries, ACLs, peerings and the CA were not checked: " +
             nodes.error().detail,
         "Run the check again with a management token, while the servers have a leader. "
         "After a server has joined or left, Consul needs one more write, such as of any key."});
    return {};
  }

  messages::result<void> check_consul_clients(saved_state& state) {
    const std::set<std::string> clients(clients_.consul.begin(), clients_.consul.end());
    for (const auto& name : clients)
      found_.add({severity::warning, "clients",
                  "These clients still run Consul. troupe's servers serve them with serve_consul, "
                  "without the mesh and without streaming. With streaming on, their blocking and "
                  "cached health reads return empty or outdated results.",
                  "Switch them with `troupe migrate switch`, or set use_streaming_backend = false "
                  "on those that stay."},
                 name);
    auto read = clients.empty() ? messages::result<void>() : state.rewind();
    for (; read && !state.at_end(); read = state.advance()) {
      if (const auto service = state.row<storage::service_table>();
          service && clients.contains(service->node()) &&
          (!service->kind().empty() || service->connect().native()))
        mesh_clients_.insert(service->node());
    }
    return read;
  }

  messages::result<std::set<std::string>> check_forward(saved_state& state) {
    auto nodes = check_stored_data(state, found_);
    if (const auto checked = nodes ? check_consul_clients(state) : nodes.error(); !checked)
      return checked.error();
    const auto version = servers_.oldest_consul;
    if (version < versions::oldest || version == versions::never)
      return nodes;
    const auto checked = check_way_back(state, version, found_);
    return checked ? nodes : checked.error();
  }

  void check_export(const exported_state& state) {
    check_with_consul(options_.consul_binary, state, options_.paths, found_);
    const finding wrong{
        severity::blocker, "servers",
        "The export takes its voters from the service \"consul\", which does not match the live "
        "servers.",
        "Wait until the servers are healthy, and deregister other instances of it."};
    if (state.voters.empty())
      found_.add(wrong);
    for (const auto& voter : state.voters) {
      if (!found_.stage.empty() && std::ranges::count(servers_.troupe, voter.node()) == 0)
        found_.add(wrong, voter.node());
    }
  }

  // The other datacenters that have servers of that program.
  std::vector<std::string> datacenters_on(std::vector<std::string> agent_programs::*program) const {
    std::vector<std::string> names;
    for (const auto& [name, servers] : others_) {
      if (!(servers.*program).empty())
        names.push_back(name);
    }
    return names;
  }

  cli::object_list replicators_of(const std::string& datacenter) const {
    const auto status = ctx_.client.expect<cli::object_list>("GET", "/v1/operator/replication",
                                                             {{"dc", datacenter}});
    if (!status)
      found_.add({severity::unchecked, "replication", status.error().detail,
                  "Use a token with operator:read, while that datacenter has a leader."},
                 datacenter);
    return status ? status->value : cli::object_list();
  }

  void check_key_replication(const std::string& datacenter) {
    for (const auto& each : replicators_of(datacenter)) {
      if (cli::text_at(each, "Kind") == "kv" &&
          (cli::text_at(each, "Source") == report_.datacenter ||
           cli::text_at(each, "Destination") == report_.datacenter))
        found_.add({severity::blocker, "replication",
                    "Keys cannot be replicated from or to Consul, which would also keep other "
                    "replication from resuming.",
                    "Remove these `replicate` blocks."},
                   datacenter + ": " + cli::text_at(each, "Prefix"));
    }
  }

  // By the running configuration, unless files say what the next start will use.
  void check_server_count() {
    const auto live = std::ssize(servers_.consul) + std::ssize(servers_.troupe);
    const auto expected =
        std::strtol(cli::number_at(settings_, "BootstrapExpect").c_str(), nullptr, 10);
    if (moves() && live > 0 && live < expected)
      found_.add(
          {report_.servers_are_consul && options_.paths.empty() ? severity::blocker
                                                                : severity::warning,
           "servers",
           fmt::format("Only {} of {} expected servers are alive. The move cannot stop the others.",
                       live, expected),
           "Start the others. If they are gone for good, give -force to `migrate servers`; by "
           "hand, "
           "lower bootstrap_expect, and give -config-dir."});
  }

  void check_federation() {
    const auto require_open = [&](const agent_programs& servers) {
      for (const auto& name : servers.closed_to_consul)
        found_.add({severity::blocker, "datacenters",
                    "These troupe servers refuse the Consul servers of other datacenters.",
                    "Restart them with -serve-consul, one at a time."},
                   name);
    };
    const bool has_consul = !datacenters_on(&agent_programs::consul).empty();
    for (const auto& [name, servers] : others_) {
      if (has_consul || (moves() && !report_.servers_are_consul))
        require_open(servers);
      if (moves() && !report_.servers_are_consul && !servers.troupe.empty())
        check_key_replication(name);
    }
    if (has_consul && !moves())
      require_open(servers_);
    if (!report_.servers_are_consul && !moves() && !clients_.consul.empty() &&
        !servers_.troupe.empty() && servers_.closed_to_consul.size() >= servers_.troupe.size())
      for (const auto& name : clients_.consul)
        found_.add({severity::blocker, "clients", "The servers reject these Consul clients.",
                    "Switch them with `troupe migrate switch -force`, or set serve_consul on the "
                    "servers."},
                   name);
    if (report_.servers_are_consul ? has_consul
                                   : moves() && !datacenters_on(&agent_programs::troupe).empty())
      found_.add({severity::warning, "datacenters",
                  "Consul's agents cannot stream from a troupe datacenter, so their blocking and "
                  "cached health reads of it fail.",
                  "Switch the clients of all datacenters first, and set use_streaming_backend = "
                  "false on the agents that stay on Consul."});
  }

  void check_server_files() {
    // As on the leader's host, where `migrate save` runs.
    if (const auto path = cli::text_at(settings_, "DataDir");
        options_.paths.empty() && is_server_ && moves() && path.starts_with('/'))
      check_data_directory(path);
    if (options_.paths.empty())
      return found_.add(
          {severity::note, "configuration", "No configuration files were given.",
           "Run the check with -config-dir on each server, and on each kind of client."});
    const auto config = preflight(options_.paths, {}, consul_state::allowed);
    if (config && !config->server && report_.servers_are_consul)
      return;
    if (!config || report_.servers_are_consul)
      check_configuration(config, report_.datacenter, found_);
    if (!config || !moves())
      return;
    if (report_.servers_are_consul)
      check_start_from_snapshot(*config);
    check_data_directory(config->data_dir);
    if (config->server && config->acl.enabled && !is_primary() &&
        config->acl.tokens.replication.empty() && !config->acl.enable_token_persistence)
      found_.add({severity::blocker, "tokens",
                  "The replication token would be lost at the restart.",
                  "Set acl.tokens.replication."});
  }

  void check_start_from_snapshot(const agent_config& config) {
    const auto servers = std::ssize(servers_.consul);
    if (!config.bootstrap && config.bootstrap_expect == 0)
      found_.add({severity::blocker, "configuration",
                  "A start from a snapshot requires bootstrap_expect.",
                  "Set it to the number of servers, on each of them."});
    else if (servers > 0 && (config.bootstrap ? servers > 1 : config.bootstrap_expect > servers))
      found_.add({config.bootstrap ? severity::warning : severity::blocker, "configuration",
                  fmt::format("bootstrap_expect does not fit the {} live servers.", servers),
                  "Set it to the number of servers that will run troupe, on each of them."});
    if (!others_.empty() && config.resolved_tls.seals_links &&
        !config.resolved_tls.checks_server_names)
      found_.add({severity::warning, "certificates",
                  "A Consul server of another datacenter is served only if its certificate names "
                  "server.DC.DOMAIN.",
                  "Turn on verify_server_hostname in Consul first, which needs the same."});
  }

  void check_data_directory(const std::string& path) {
    const auto has = [&](const char* name) {
      std::error_code ignored;
      return std::filesystem::exists(std::filesystem::path(path) / name, ignored);
    };
    if (report_.servers_are_consul && has("cluster-id"))
      found_.add({severity::blocker, "data-dir",
                  "The data directory has the state of an earlier troupe server, which would "
                  "ignore the snapshot.",
                  "Move log, state, state.trusted, snapshots and cluster-id out of " + path + "."});
    if (!report_.servers_are_consul && !consul_log_stamp(path).empty())
      found_.add({severity::blocker, "data-dir",
                  "The data directory has the state of an earlier Consul server.",
                  "Move raft out of " + path + "."});
  }

  bool is_replication_stopped() const {
    if (report_.servers_are_consul || is_primary())
      return false;
    bool is_stopped = false;
    for (const auto& each : replicators_of(report_.datacenter)) {
      const auto state = cli::text_at(each, "State");
      is_stopped = is_stopped || state == "stopped";
      if (state == "failing" || state == "syncing")
        found_.add({severity::blocker, "replication",
                    "Replication into this datacenter fails or has not finished.",
                    "See `troupe operator replication status`."},
                   cli::text_at(each, "Kind"));
    }
    return is_stopped;
  }

  std::string next_step() {
    const auto on_consul = datacenters_on(&agent_programs::consul);
    if (std::vector names(mesh_clients_.begin(), mesh_clients_.end()); !names.empty()) {
      constexpr std::size_t names_shown = 10;
      names.resize(std::min(names.size(), names_shown));
      return fmt::format(
          "switch the Consul clients that are part of the mesh, such as {}. Run `troupe migrate "
          "switch` on each.",
          fmt::join(names, ", "));
    }
    if (!is_server_)
      return report_.agent_is_consul
                 ? "run `troupe migrate switch` here, or this check on a server."
                 : "run this check on a server.";
    if (!moves() && is_replication_stopped())
      return fmt::format(
          "if the servers of {0} have switched and passed `migrate verify`, run `troupe operator "
          "replication resume -source={0}` here.",
          primary_);
    if (!moves())
      return on_consul.empty() ? "none in this datacenter, which has moved. To check the way back, "
                                 "add -consul-version=1.14."
                               : fmt::format("run this check in {}.", fmt::join(on_consul, ", "));
    // A Consul secondary cannot replicate from a troupe primary.
    if (report_.servers_are_consul && is_primary() && !on_consul.empty())
      return fmt::format("move the secondary datacenters first: {}.", fmt::join(on_consul, ", "));
    if (!report_.servers_are_consul && others_.contains(primary_) &&
        !others_[primary_].troupe.empty())
      return fmt::format("move the primary datacenter {} back first.", primary_);
    report_.servers_are_next = true;
    return fmt::format(
        "run `troupe migrate servers -run='ssh root@$2'{}`.\nWithout systemd, run `troupe migrate "
        "save FILE` on the leader. {}",
        report_.servers_are_consul ? "" : " -to=consul", after_save());
  }

  std::string after_save() const {
    if (!is_primary() || datacenters_on(&agent_programs::troupe).empty())
      return start_commands();
    return start_commands() +
           "\nThen, in each secondary that runs troupe:\n  troupe operator replication resume "
           "-source=" +
           report_.datacenter;
  }

  std::string start_commands() const {
    const auto directory = cli::text_at(settings_, "DataDir");
    const auto* intro =
        "Then copy FILE to each server, and run there, with the agent's usual flags:";
    if (report_.servers_are_consul)
      return fmt::format("{}\n  troupe agent -bootstrap-snapshot=FILE{}", intro,
                         others_.empty() && clients_.consul.empty() ? "" : " -serve-consul");
    return fmt::format(
        "{}\n  troupe migrate export -consul-version={} -data-dir={}{} FILE\n  consul agent", intro,
        options_.consul_version.empty() ? "1.14" : options_.consul_version, directory,
        options_.accepts_loss ? " -accept-loss" : "");
  }

  const cli::command_context& ctx_;
  const step_options& options_;
  step_report& report_;
  findings& found_;
  boost::json::object settings_;
  std::string primary_;
  bool is_server_ = false;
  agent_programs clients_;
  std::set<std::string> mesh_clients_;  // on Consul, so they must move before the servers
  agent_programs servers_;
  std::map<std::string, agent_programs> others_;
};

}  // namespace

void step_options::add_flags(messages::go_flags& flags) {
  flags.add("config-dir", &paths, "Directory of an agent's configuration files. May be repeated.")
      .add("config-file", &paths, "Configuration file of an agent. May be repeated.")
      .add("consul-version", &consul_version,
           "Check the way back to this version of Consul, from 1.14 to 1.22.")
      .add("accept-loss", &accepts_loss,
           "On the way back, accept the loss of what Consul cannot hold.")
      .add("consul-binary", &consul_binary,
           "Consul's program, which tries the export and the configuration for the way back.");
}

messages::result<versions::release> step_options::export_version() const {
  return consul_version.empty() ? versions::tested : parse_export_version(consul_version);
}

messages::result<step_report> check_next_step(const cli::command_context& ctx,
                                              const step_options& options) {
  if (const auto version = options.export_version(); !version)
    return version.error();
  step_report report;
  const auto self = read_agent(ctx.client, report.found);
  if (!self)
    return self.error();
  step_check(ctx, options, report).run(*self);
  return report;
}

}  // namespace troupe::agent::migrate
