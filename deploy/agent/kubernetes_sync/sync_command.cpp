// The flags and startup of `troupe sync kubernetes`.
#include <csignal>

#include "actors/mesh/mesh_proxy/settings_core.hpp"
#include "actors/system/crash/crash_handler.hpp"
#include "actors/telemetry/log_watch.hpp"
#include "deploy/agent/commands/commands.hpp"
#include "deploy/agent/kubernetes_sync/sync_loop.hpp"
#include "deploy/agent/logging/log_lines.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"

namespace troupe::agent {

namespace kubernetes_sync {

namespace {

using namespace std::chrono_literals;

bool is_namespace_name(const std::string& name) {
  return !name.empty() &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
}

struct sync_flags {
  sync_options options;
  std::string node = "kubernetes-sync";
  std::string kubeconfig;
  std::string account_dir;
  std::string metrics_address;
  log_options log;

  void declare(messages::go_flags& flags) {
    auto& selection = options.selection;
    flags
        .add("node-name", &node,
             "Catalog node for the instances. Replicas share it; each Kubernetes cluster or "
             "selection needs its own.")
        .add("kubeconfig", &kubeconfig,
             "Kubeconfig file. Default: ~/.kube/config, or else the pod's service account.")
        .add("service-account-dir", &account_dir,
             "Directory with the service account's token and ca.crt. Default: the pod's.")
        .add("k8s-default-sync", &selection.syncs_by_default,
             "Also sync Services without the service-sync annotation.")
        .add("k8s-source-namespace", &options.feed.source_namespace,
             "Read only this Kubernetes namespace. Default: all namespaces.")
        .add("allow-k8s-namespace", &selection.allowed_namespaces,
             "Sync only this Kubernetes namespace. May be repeated.")
        .add("deny-k8s-namespace", &selection.denied_namespaces,
             "Never sync this Kubernetes namespace. May be repeated.")
        .add("service-prefix", &selection.prefix,
             "Prefix for service names that no annotation sets.")
        .add("add-k8s-namespace-suffix", &selection.adds_namespace_suffix,
             "Append a hyphen and the namespace to service names that no annotation sets.")
        .add("region", &selection.region,
             "Region of the instances' locality. Their zone is their pod's.")
        .add("metrics-addr", &metrics_address, "host:port to serve /metrics, /live and /ready on.")
        .add("repair-interval", &options.repair_interval,
             "How often to read the instances back and repair them.")
        .add("watch-timeout", &options.feed.watch_timeout,
             "How often to renew the watches. One that lasts 1.5 times as long has failed.")
        .add("log-level", &log.level, "Log level: trace, debug, info, warn or error.")
        .add("log-json", &log.json, "Write the log as JSON.")
        .variable("KUBECONFIG", "Default for -kubeconfig.");
  }

  // Empty: they are valid.
  std::string problem() const {
    if (!is_valid_service_name(node) || node.starts_with('.'))
      return "-node-name is invalid or reserved: use letters, digits, '-', '_' and '.'.";
    if (!is_valid_service_name(options.selection.prefix + "a"))
      return "-service-prefix is invalid: use letters, digits, '-', '_' and '.'.";
    for (const auto& [flag, names] :
         {std::pair{"-k8s-source-namespace", std::vector{options.feed.source_namespace}},
          {"-allow-k8s-namespace", options.selection.allowed_namespaces},
          {"-deny-k8s-namespace", options.selection.denied_namespaces}}) {
      const std::string everywhere = std::string_view(flag) == "-k8s-source-namespace" ? "" : "*";
      for (const auto& name : names) {
        if (name != everywhere && !is_namespace_name(name))
          return std::string(flag) + " takes one name, of lowercase letters, digits and '-'.";
      }
    }
    for (const auto time : {options.repair_interval, options.feed.watch_timeout}) {
      if (time < 1s || time > 1h)
        return "-repair-interval and -watch-timeout must be between 1s and 1h.";
    }
    if (!metrics_address.empty() && !actors::mesh_proxy::parse_socket_address(metrics_address))
      return "-metrics-addr must be host:port with a port from 1 to 65535.";
    return actors::log_level_of(log.level)
               ? ""
               : "-log-level must be trace, debug, info, warn or error.";
  }
};

int run_sync_command(gateway::cli::command_context& ctx) {
  sync_flags given;
  given.declare(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  if (const auto problem = given.problem(); !problem.empty())
    return ctx.usage_error(problem);
  if (const auto ready = actors::crash::report_crashes("sync"); !ready)
    return wrong_usage(ctx, ready.error().detail);
  // Before the log's thread, which inherits the mask.
  const gateway::cli::caught_signals signals{SIGINT, SIGTERM};
  std::signal(SIGPIPE, SIG_IGN);
  cloud_join::cloud_entry source;
  source.pairs = {{"kubeconfig", given.kubeconfig}, {"service_account_dir", given.account_dir}};
  access_cache credentials(std::move(source), [&signals] {
    return gateway::cli::attention{{signals.descriptor()}}.is_called();
  });
  if (const auto access = credentials.get(); !access)
    return wrong_usage(ctx, access.error().detail);
  if (const auto ready = set_up_log(given.log); !ready)
    return wrong_usage(ctx, ready.error().detail);
  catalog_node node(ctx.client.quiet(), given.node, signals.descriptor());
  sync_status status;
  if (const auto address = actors::mesh_proxy::parse_socket_address(given.metrics_address))
    status.serve(*address);
  run_sync_loop({given.options, credentials, node, status, signals.descriptor()});
  return 0;
}

}  // namespace

}  // namespace kubernetes_sync

gateway::cli::command sync_kubernetes_command() {
  return {"sync kubernetes",
          "Keep Kubernetes Services in the catalog",
          gateway::cli::syntax::strict("[options]"),
          "Registers the endpoints of Services that have the annotation "
          "consul.hashicorp.com/service-sync=true, with their readiness as health, until it is "
          "stopped. Of several replicas, one holds a lock and syncs.",
          "$0 sync kubernetes\n$0 sync kubernetes -k8s-source-namespace=shop -k8s-default-sync",
          kubernetes_sync::run_sync_command};
}

}  // namespace troupe::agent
