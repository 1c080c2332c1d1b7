// troubleshoot proxy and troubleshoot upstreams.
#include <csignal>

#include "actors/runtime/outside.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/mesh_commands.hpp"
#include "gateway/cli/commands/proxy_lookup.hpp"
#include "gateway/cli/environment.hpp"
#include "gateway/cli/troubleshoot/agent_checks.hpp"
#include "gateway/cli/troubleshoot/application_checks.hpp"
#include "gateway/cli/troubleshoot/envoy_checks.hpp"

namespace troupe::gateway::cli {

namespace {

// Which proxy, and what is queried about it: the agent, Envoy, or both.
struct examined_proxy {
  std::string admin_endpoint = "localhost:19000";
  std::string proxy_id;
  std::string sidecar_for;
  bool has_endpoint_flag = false;

  std::optional<int> parse(command_context& ctx) {
    ctx.flags
        .add("envoy-admin-endpoint", &admin_endpoint, "Address of Envoy's admin API, as host:port.")
        .add("proxy-id", &proxy_id, "Query the agent about the proxy with this service ID.")
        .add("sidecar-for", &sidecar_for, "Query the agent about the sidecar of this service ID.")
        .variable("ENVOY_ADMIN_ENDPOINT", "Default for -envoy-admin-endpoint.");
    admin_endpoint = from_environment("ENVOY_ADMIN_ENDPOINT", admin_endpoint);
    if (const auto done = ctx.parse())
      return done;
    if (!proxy_id.empty() && !sidecar_for.empty())
      return ctx.usage_error("Give only one of -proxy-id and -sidecar-for.");
    has_endpoint_flag = ctx.flags.given("envoy-admin-endpoint");
    return std::nullopt;
  }

  bool asks_agent() const { return !proxy_id.empty() || !sidecar_for.empty(); }
  bool asks_envoy() const { return !asks_agent() || has_endpoint_flag; }

  messages::result<messages::ProxyConfig> config(const api_client& client) const {
    const auto id = proxy_id.empty() ? find_sidecar_id(client, sidecar_for) : proxy_id;
    return id ? read_proxy_config(client, *id) : id.error();
  }
};

void diagnose_by_agent(const api_client& client, const examined_proxy& proxy,
                       const std::string& upstream, diagnosis& to) {
  const auto config = proxy.config(client);
  to.begin_section("Proxy " +
                   (config ? config->service().id() : proxy.proxy_id + proxy.sidecar_for));
  if (config) {
    check_proxy(client, *config, to);
    if (upstream.empty())
      check_own_application(*config, to);
    check_upstreams(client, *config, upstream, to);
  } else if (config.error().code == messages::errc::forbidden) {
    to.skip("All checks through the agent: " + config.error().detail,
            "Use a token with service:write on the service, such as the proxy's own. If this is "
            "that token, the proxy is denied its configuration too.");
  } else {
    to.fail("The agent has no configuration for it: " + excerpt(config.error().detail),
            "Query the agent with which the proxy is registered. It needs a server and the CA.");
  }
}

int troubleshoot_proxy(command_context& ctx) {
  std::string upstream;
  std::string envoy_id;
  std::string ip;
  examined_proxy proxy;
  ctx.flags.add("upstream", &upstream, "Name of the upstream to check. Default: all.")
      .add("upstream-envoy-id", &envoy_id,
           "Envoy's name of an explicit upstream, as `troubleshoot upstreams` lists it.")
      .add("upstream-ip", &ip, "Address that the application dials, for a transparent proxy.");
  if (const auto done = proxy.parse(ctx))
    return *done;
  if (!envoy_id.empty() && !ip.empty())
    return ctx.usage_error("Give only one of -upstream-envoy-id and -upstream-ip.");
  std::signal(SIGPIPE, SIG_IGN);  // a sidecar closes the trial connection
  diagnosis found;
  if (proxy.asks_agent())
    diagnose_by_agent(ctx.client, proxy, upstream.empty() ? envoy_id : upstream, found);
  if (proxy.asks_envoy() || !ip.empty()) {
    if (const auto envoy = read_envoy_state(proxy.admin_endpoint)) {
      check_envoy(*envoy, actors::unix_now_ns() / 1'000'000'000, found);
      if (!proxy.asks_agent())
        found.note("Envoy cannot see the destination's intentions. To check them, add -proxy-id=" +
                   envoy->proxy_id);
      // The agent has covered -upstream, which a transparent proxy has no listener for.
      if (!proxy.asks_agent() || upstream.empty() || !envoy_id.empty() || !ip.empty())
        check_envoy_upstreams(*envoy, envoy_id.empty() && ip.empty() ? upstream : envoy_id, ip,
                              found);
    } else {
      found.begin_section("Envoy");
      found.skip("All checks through Envoy's admin API: " + envoy.error().detail,
                 "Set -envoy-admin-endpoint to Envoy's -admin-bind, or query the agent with "
                 "-sidecar-for.");
    }
  }
  ctx.out(found.text());
  return found.is_clean() ? 0 : 1;
}

int troubleshoot_upstreams(command_context& ctx) {
  examined_proxy proxy;
  if (const auto done = proxy.parse(ctx))
    return *done;
  if (proxy.asks_agent()) {
    const auto config = proxy.config(ctx.client);
    if (!config)
      return failed_request(ctx, "Error reading the proxy's configuration", config.error());
    ctx.out(list_upstreams(*config));
  }
  if (proxy.asks_envoy()) {
    const auto envoy = read_envoy_state(proxy.admin_endpoint);
    if (!envoy)
      return failed_request(ctx, "Error reading Envoy's admin API", envoy.error());
    ctx.out(list_envoy_upstreams(*envoy));
  }
  return 0;
}

}  // namespace

std::vector<command> troubleshoot_commands() {
  return {
      {"troubleshoot proxy", "Find out why a proxy cannot reach an upstream",
       syntax::strict("[options]"),
       "Checks a proxy and its upstreams, and prints a remedy for each fault. Exits with 0 only if "
       "every check ran and passed.\n\n"
       "With -sidecar-for or -proxy-id it queries the agent, for Envoy and the built-in proxy "
       "alike: "
       "the xDS stream, rejected updates, settings without effect, intentions, health checks, and "
       "the certificates of the upstream's sidecars. That needs service:write on the service. "
       "Otherwise it queries Envoy's admin API.",
       "$0 troubleshoot proxy -sidecar-for=web -upstream=db\n"
       "$0 troubleshoot proxy -envoy-admin-endpoint=localhost:19000 -upstream-ip=240.0.0.3",
       troubleshoot_proxy},
      {"troubleshoot upstreams", "List a proxy's upstreams", syntax::strict("[options]"),
       "Lists the upstreams that Envoy's admin API reports. With -sidecar-for or -proxy-id it "
       "queries "
       "the agent instead, and shows how many instances of each are healthy.",
       "$0 troubleshoot upstreams -sidecar-for=web\n"
       "$0 troubleshoot upstreams -envoy-admin-endpoint=localhost:19000",
       troubleshoot_upstreams},
  };
}

}  // namespace troupe::gateway::cli
