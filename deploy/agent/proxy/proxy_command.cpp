#include <csignal>

#include <fmt/format.h>

#include "actors/mesh/mesh_proxy/access_log.hpp"
#include "actors/system/crash/crash_handler.hpp"
#include "actors/system/open_files.hpp"
#include "actors/telemetry/log_watch.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/config/address_template/address_template.hpp"
#include "deploy/agent/logging/log_lines.hpp"
#include "deploy/agent/proxy/agent_requests.hpp"
#include "deploy/agent/proxy/proxy_process.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/mesh_commands.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::agent {

namespace {

std::string proxy_banner(const proxy_subject& subject) {
  std::string text = "==> Consul Connect proxy starting...\n";
  const auto add = [&text](std::string_view name, const std::string& value) {
    if (!value.empty())
      text += fmt::format("{:>22}: {}\n", name, value);
  };
  add("Configuration mode", subject.described ? "Flags" : "Agent API");
  add("Gateway", subject.gateway_name ? "mesh" : "");
  add("Sidecar for ID", subject.sidecar_for);
  add("Proxy ID", subject.proxy_id);
  if (const auto& service = subject.described) {
    const auto& proxy = service->proxy();
    add("Service", proxy.destination_service_name());
    for (const auto& each : proxy.upstreams())
      add("Upstream", fmt::format("{} => {}:{}", each.destination_name(), each.local_bind_address(),
                                  each.local_bind_port()));
    add("Public listener",
        service->port() == 0
            ? "Disabled"
            : fmt::format("{}:{} => {}:{}", service->address(), service->port(),
                          proxy.local_service_address(), proxy.local_service_port()));
  }
  return text + "\n==> Log data will now stream in as it occurs:\n\n";
}

gateway::cli::host_network network_of_this_host() {
  const auto expand = [](std::string_view text) {
    return address_template::expand(text, address_template::read_local_network());
  };
  const auto addresses = [] {
    std::vector<std::string> all;
    for (const auto& each : address_template::read_local_network().addresses)
      all.push_back(messages::address_text(each.ip));
    return all;
  };
  return {expand, addresses};
}

// What can fail before the proxy runs. An agent that is not up yet is no failure.
messages::result<proxy_plan> prepare_proxy(const proxy_flags& given,
                                           const gateway::cli::api_client& client) {
  using messages::errc;
  if (!actors::log_level_of(given.log_level))
    return messages::failure{
        errc::bad_request,
        fmt::format("-log-level must be trace, debug, info, warn or error, not {}",
                    messages::go_quote(given.log_level))};
  auto plan = plan_proxy(given, network_of_this_host());
  if (!plan)
    return plan;
  if (!given.access_log.empty()) {
    if (const auto why = actors::mesh_proxy::access_log::check(given.access_log); !why.empty())
      return messages::failure{
          errc::io, fmt::format("cannot open -access-log {}: {}", given.access_log, why)};
  }
  if (auto& subject = plan->subject; !subject.sidecar_for.empty()) {
    const actors::bell never;
    auto found = agent_requests(client, never).find_sidecar(subject.sidecar_for);
    if (found)
      subject.proxy_id = *std::move(found);
    else if (found.error().code != errc::unavailable)
      return found.error();
  }
  log_options log;
  log.level = given.log_level;
  log.json = given.log_json;
  if (const auto ready = set_up_log(log); !ready)
    return ready.error();
  return plan;
}

int run_connect_proxy(gateway::cli::command_context& ctx) {
  proxy_flags given;
  given.declare(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  const auto refuse_to_run = [&ctx](const messages::failure& why) {
    return ctx.fail("==> Error preparing configuration: " + why.detail);
  };
  if (const auto ready = actors::crash::report_crashes("proxy"); !ready)
    return refuse_to_run(ready.error());
  actors::allow_many_files();
  // Before there are other threads, which inherit the mask.
  const gateway::cli::caught_signals signals{SIGINT, SIGTERM};
  const auto plan = prepare_proxy(given, ctx.client);
  if (!plan)
    return refuse_to_run(plan.error());
  // Neither a closed log pipe nor a reload signal may end the traffic.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGHUP, SIG_IGN);
  if (!given.log_json)
    ctx.out(proxy_banner(plan->subject));
  for (const auto& warning : plan->warnings)
    actors::log::warn("proxy: {}", warning);
  if (const auto ran = run_proxy_process(*plan, ctx.client, signals); !ran)
    return refuse_to_run(ran.error());
  if (!given.log_json)
    ctx.out("==> Consul Connect proxy shutdown\n");
  return 0;
}

}  // namespace

std::vector<gateway::cli::command> proxy_commands() {
  auto all = gateway::cli::envoy_commands(network_of_this_host());
  all.push_back(
      {"connect proxy", "Run the built-in mTLS proxy or mesh gateway",
       gateway::cli::syntax::strict("[options]"),
       "Runs a service's L4 proxy until it gets SIGTERM or SIGINT. It accepts the mTLS "
       "connections that intentions allow, and forwards the service's connections to its "
       "upstreams. With -gateway=mesh it routes other proxies' connections by their TLS server "
       "name instead. The ACL token needs service:write on the service or gateway.",
       "$0 connect proxy -sidecar-for=web\n"
       "$0 connect proxy -service=web -upstream=db:8181\n"
       "$0 connect proxy -service=db -listen=:8443 -service-addr=:5432 -register\n"
       "$0 connect proxy -gateway=mesh -register -address=10.0.0.1 -wan-address=192.0.2.1",
       run_connect_proxy});
  return all;
}

}  // namespace troupe::agent
