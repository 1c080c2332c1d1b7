#include "deploy/agent/migrate/cutover/client_switch.hpp"

#include <fmt/format.h>

#include "actors/runtime/outside.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/migrate/cutover/agent_host.hpp"
#include "deploy/agent/migrate/members.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/cluster/consul_member.hpp"

namespace troupe::agent::migrate {

namespace {

namespace cli = gateway::cli;
using messages::errc;
using messages::failure;
using messages::result;

class client_switch {
 public:
  client_switch(const cli::command_context& ctx, const switch_options& options, agent_host host)
      : ctx_(ctx), options_(options), host_(std::move(host)), target_(options.target) {}

  result<void> run() {
    const bool was_interrupted = !host_.record.empty();
    if (!was_interrupted && host_.unit.program() == target_) {
      const auto installed = host_.consul_version();
      if (!installed && target_ == agent_program::consul)
        return installed.error();
      ctx_.out(fmt::format("{} runs {} already.\n", host_.unit.name(), name_of(target_)));
      return {};
    }
    if (!was_interrupted && host_.pid == 0)
      return switch_stopped_unit();
    auto done = read_configuration();
    if (done && was_interrupted)
      ctx_.out(fmt::format("A switch to {} was interrupted.\n", name_of(recorded_target())));
    else if (done)
      done = check();
    if (!done)
      return done;
    if (options_.is_dry_run) {
      ctx_.out("Without -dry-run, this would kill and start the agent, and " +
               host_.unit.describe(target_, {}));
      return {};
    }
    done = change_to(target_);
    if (done)
      return finish();
    ctx_.err(fmt::format("{}\nSwitching back\n", done.error().detail));
    const auto restored = change_to(opposite(target_));
    const auto ended = end_switch();
    return failure{errc::failed, restored && ended
                                     ? fmt::format("{} did not come up, so {} runs again",
                                                   name_of(target_), name_of(opposite(target_)))
                                     : "neither program came up: " +
                                           (restored ? ended : restored).error().detail};
  }

 private:
  agent_program recorded_target() const {
    return parse_program(cli::text_at(host_.record, "To")).value_or(target_);
  }

  result<void> switch_stopped_unit() const {
    if (!options_.force)
      return failure{errc::conflict,
                     host_.unit.name() +
                         " is not running, so nothing can be checked. Start it, or, if it is a "
                         "client or a new server, give -force to switch it for its next start"};
    ctx_.out(fmt::format("{}{}", options_.is_dry_run ? "Without -dry-run, this would " : "Will ",
                         host_.unit.describe(target_, {})));
    return options_.is_dry_run ? result<void>() : host_.unit.configure(target_, {}, false);
  }

  result<void> read_configuration() {
    auto config = host_.config();
    if (!config)
      return config.error();
    config_ = *std::move(config);
    if (config_.server)
      return failure{errc::bad_request,
                     "this agent is a server; move all servers with `troupe migrate servers`"};
    auto client = options_.has_address ? ctx_.client : agent_host::api_of(config_, ctx_.client);
    if (!client)
      return client.error();
    client_ = *std::move(client);
    return {};
  }

  // -- checking -----------------------------------------------------------------------------

  std::vector<messages::Member> live_servers(findings& found) const {
    const auto members = read_members(client_, false);
    auto servers = members ? *members : std::vector<messages::Member>();
    std::erase_if(servers, [](const auto& each) {
      return messages::tag_of(each, "role") != "consul" || each.status() != messages::Member::ALIVE;
    });
    if (servers.empty())
      found.add(
          {severity::unchecked, "servers",
           "The servers were not checked: " +
               (members ? "the agent lists none" : members.error().detail),
           "Use a token with node:read on the servers. If the agent reaches none, give -force."});
    return servers;
  }

  void check_way_back(const std::vector<messages::Member>& servers, findings& found) const {
    const bool are_consul = std::ranges::all_of(servers, messages::runs_consul);
    for (const auto& each : servers) {
      if (!messages::runs_consul(each) && !messages::serves_consul(each))
        found.add({severity::blocker, "servers", "These servers do not serve Consul's clients.",
                   "Set serve_consul on them, or move them back first."},
                  each.name());
    }
    const auto services = read_briefly(client_, "/v1/agent/services");
    if (!services || !services->is_object())
      return found.add({severity::unchecked, "proxies", "The agent's proxies were not checked.",
                        "Run the command again while the agent reaches a server."});
    for (const auto& [id, service] : services->get_object()) {
      if (!service.is_object() || cli::text_at(service.get_object(), "Kind").empty())
        continue;
      found.add(are_consul
                    ? finding{severity::warning, "proxies",
                              "Hosted sidecars stop, and an Envoy that `troupe connect envoy` "
                              "started keeps losing its xDS stream.",
                              "Afterwards, start those with `consul connect envoy`."}
                    : finding{severity::blocker, "proxies",
                              "Under troupe's servers, Consul's clients cannot serve proxies.",
                              "Move the servers back first."},
                std::string(id));
    }
  }

  result<void> check() const {
    findings found;
    host_.check_program(target_, config_, found);
    const auto servers = live_servers(found);
    if (target_ == agent_program::consul)
      check_way_back(servers, found);
    else if (std::ranges::any_of(servers, messages::runs_consul))
      check_host(client_, config_, found);
    found.drop_notes();
    found.print(false, ctx_, "switch this host");
    if (!found.is_ready() && !options_.force)
      return failure{errc::conflict, "nothing was changed; see above, or give -force"};
    return {};
  }

  // -- switching ----------------------------------------------------------------------------

  // The record names the process to replace, so that a repeated run restarts no other.
  result<void> change_to(agent_program which) {
    const auto pid = host_.unit.main_pid();
    if (!pid)
      return pid.error();
    const bool is_repeated = !host_.record.empty() && recorded_target() == which;
    const bool is_replaced = is_repeated && cli::bool_at(host_.record, "Configured") && *pid != 0 &&
                             cli::number_at(host_.record, "PID") != std::to_string(*pid);
    if (is_replaced)
      return await_agent();
    host_.record = {{"To", flag_value_of(which)}};
    auto done = host_.save_record();
    done = done ? host_.unit.configure(which, {}, true) : done;
    const auto old = done ? host_.unit.main_pid() : done.error();
    if (!old)
      return old.error();
    host_.record.insert({{"Configured", true}, {"PID", *old}});
    done = host_.save_record();
    done = done ? host_.unit.restart() : done;
    return done ? await_agent() : done;
  }

  // With -force the servers may be down, so the API alone must do.
  result<void> await_agent() const {
    const auto deadline = actors::steady_now() + options_.timeout;
    for (;; cli::pause_for(std::chrono::milliseconds{100})) {
      if (auto runs = host_.unit.check_started(); !runs)
        return runs;
      const auto leader =
          read_briefly(client_, options_.force ? "/v1/agent/self" : "/v1/status/leader");
      if (options_.force ? leader || leader.error().code != errc::io : leader && *leader != "")
        return {};
      if (actors::steady_now() > deadline)
        return failure{errc::timed_out, "the agent has reached no leader within -timeout" +
                                            (leader ? "" : ": " + leader.error().detail)};
    }
  }

  result<void> end_switch() {
    const auto released = host_.unit.hold(false);
    return released ? host_.remove_record() : released;
  }

  result<void> finish() {
    // They would serve for minutes without learning of new intentions.
    if (std::error_code ignored;
        target_ == agent_program::consul &&
        std::filesystem::exists(config_.data_dir + "/lock", ignored) &&
        sidecar_host_command().run({"-stop", "-data-dir=" + config_.data_dir},
                                   {.out = [](auto) {}, .err = ctx_.err, .read_input = {}}) != 0)
      return failure{errc::failed, "the hosted sidecars still run; run this command again"};
    const auto ended = end_switch();
    if (ended)
      ctx_.out(fmt::format("{} runs {}.\n", host_.unit.name(), name_of(target_)));
    return ended;
  }

  const cli::command_context& ctx_;
  const switch_options& options_;
  agent_host host_;
  agent_program target_;
  agent_config config_;
  cli::api_client client_;
};

}  // namespace

result<void> switch_client(const cli::command_context& ctx, const switch_options& options) {
  auto host = agent_host::open(options.unit);
  return host ? client_switch(ctx, options, *std::move(host)).run() : host.error();
}

}  // namespace troupe::agent::migrate
