#include "deploy/agent/config/agent_warnings.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <re2/re2.h>

#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/config/agent_config_ui.hpp"
#include "deploy/agent/config/agent_listeners.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

void warn_of_roles(const agent_config& config, std::vector<std::string>& to) {
  const bool joins_wan = !config.retry_join_wan.empty();
  for (const auto& [key, is_set] :
       {std::pair("auto_encrypt.allow_tls", config.enrollment.anybody),
        std::pair("auto_config.authorization", !config.enrollment.authorization.fields().empty()),
        std::pair("limits.request_limits", config.limits.request_limits.mode != "disabled"),
        std::pair("read_replica", config.read_replica), std::pair("retry_join_wan", joins_wan)}) {
    if (is_set && !config.server)
      to.push_back(std::string(key) + ": has no effect on a client agent: set it on the servers");
  }
  if (config.server && config.advertise_reconnect_timeout > 0s)
    to.emplace_back("advertise_reconnect_timeout: has no effect on a server");
  if (config.server && joins_wan && config.ports.serf_wan <= 0)
    to.emplace_back("retry_join_wan: has no effect while ports.serf_wan is disabled");
}

void warn_of_addresses(const agent_config& config, std::vector<std::string>& to) {
  const auto& given = config.source;

  if (std::ranges::any_of(config.recursors, is_any_ip))
    to.emplace_back("recursors: 0.0.0.0 and :: are not addresses of a DNS server");
  if (config.addresses.http.empty() && config.addresses.https.empty() && given.has_client_addr() &&
      given.client_addr().empty())
    to.emplace_back("client_addr: is empty, so the HTTP API has no listener");
}

void warn_of_names(const agent_config& config, std::vector<std::string>& to) {
  if (RE2::FullMatch(config.node_name, R"(\s+)"))
    to.emplace_back("node_name: consists only of whitespace");
  if (RE2::PartialMatch(
          messages::folded(config.alt_domain),
          "^(service|connect|node|query|addr|" + RE2::QuoteMeta(config.datacenter) + ")\\."))
    to.emplace_back(
        "alt_domain: DNS names are ambiguous if it starts with service, connect, node, query, addr "
        "or the datacenter");
  if (RE2::FullMatch(config.ui_config.content_path, R"(/v\d+/)"))
    to.push_back("ui_config.content_path: " + config.ui_config.content_path +
                 " is reserved for the HTTP API");
}

void warn_of_values(const agent_config& config, std::vector<std::string>& to) {
  const auto of_ui = read_ui_metrics(config.source.ui_config()).warnings;
  to.insert(to.end(), of_ui.begin(), of_ui.end());
  for (const auto& [key, timeout] :
       {std::pair("reconnect_timeout", config.reconnect_timeout),
        std::pair("reconnect_timeout_wan", config.reconnect_timeout_wan)}) {
    if (timeout < 8h)
      to.push_back(
          std::string(key) +
          ": is below 8h: nodes are removed from the cluster after an outage of that length");
  }
  for (const auto& rule : config.telemetry.prefix_filter) {
    if (!rule.starts_with('+') && !rule.starts_with('-'))
      to.push_back("telemetry.prefix_filter: " + messages::go_quote(rule) +
                   " has no effect: it must begin with + or -");
  }
  if (std::cmp_greater(std::max(config.limits.kv_max_value_size, config.limits.txn_max_req_len),
                       messages::limits::log_entry_bytes_max))
    to.emplace_back(
        "limits: writes larger than 4 MiB are rejected regardless of kv_max_value_size and "
        "txn_max_req_len");
  const auto& rates = config.source.limits().request_limits();
  if (rates.mode().empty() && (rates.read_rate() > 0 || rates.write_rate() > 0))
    to.emplace_back(
        R"(limits.request_limits: has no effect without mode = "enforcing" or "permissive")");
  if (config.enable_script_checks && !config.acl.enabled &&
      config.source.http_config().allow_write_http_from().empty())
    to.emplace_back(
        "enable_script_checks: without ACLs, anyone who can reach the HTTP API can run commands on "
        "this host: enable ACLs, or use enable_local_script_checks");
  const auto& tls = config.resolved_tls;
  if (std::ranges::any_of(std::array{&tls.internal, &tls.https, &tls.dns, &tls.grpc},
                          [](const auto* each) {
                            return each->min_version == "TLSv1_3" && !each->cipher_suites.empty();
                          }))
    to.emplace_back("tls_cipher_suites: has no effect with tls_min_version = \"TLSv1_3\"");
}

}  // namespace

std::vector<std::string> conflict_warnings(const agent_config& config) {
  auto warnings = listener_warnings(config);
  for (const auto warn : {warn_of_roles, warn_of_addresses, warn_of_names, warn_of_values})
    warn(config, warnings);
  return warnings;
}

}  // namespace troupe::agent
