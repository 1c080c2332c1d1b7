#include "gateway/xds/bootstrap/bootstrap.hpp"

#include <utility>

#include "gateway/xds/bootstrap/bootstrap_config.hpp"
#include "gateway/xds/bootstrap/bootstrap_template.hpp"
#include "gateway/xds/bootstrap/static_resources.hpp"
#include "gateway/xds/bootstrap/stats_tags.hpp"
#include "gateway/xds/resources/envoy_values.hpp"

namespace troupe::gateway::xds {

namespace {

using boost::json::array;
using boost::json::object;

// What both the built-in layout and a user's template are filled with.
struct bootstrap_parts {
  bootstrap_config config;
  static_resources resources;
  array stats_sinks;
  object stats_config;
  array admin_logs;
};

array all_stats_sinks(const bootstrap_config& config) {
  array sinks;
  if (config.statsd)
    sinks.push_back(extension_json("envoy.stat_sinks.statsd", "config.metrics.v3.StatsdSink",
                                   member_json("address", address_json(*config.statsd))));
  if (config.dogstatsd)
    sinks.push_back(extension_json("envoy.stat_sinks.dog_statsd", "config.metrics.v3.DogStatsdSink",
                                   member_json("address", address_json(*config.dogstatsd))));
  sinks.insert(sinks.end(), config.stats_sinks.begin(), config.stats_sinks.end());
  return sinks;
}

// A stray % or an invalid operator would keep Envoy from starting.
void escape_format_strings(boost::json::value& format) {
  if (auto* text = format.if_string()) {
    *text = values::escape_stray_percents(std::string(*text), messages::format_origin::written);
  } else if (auto* members = format.if_object()) {
    for (auto& member : *members)
      escape_format_strings(member.value());
  } else if (auto* items = format.if_array()) {
    for (auto& item : *items)
      escape_format_strings(item);
  }
}

// -admin-access-log-path, or else the proxy's AccessLogs. Envoy would exit for an invalid operator,
// so one that cannot be verified is text here.
array admin_access_logs(const bootstrap_input& input) {
  const auto setting = [&input](const char* name) {
    const auto* found = input.access_logs.if_contains(name);
    return found != nullptr && found->is_string() ? std::string(found->as_string()) : std::string();
  };
  const auto to_file = [](const std::string& path, object fields) {
    fields["path"] = path;
    return element_json(extension_json("envoy.access_loggers.file",
                                       "extensions.access_loggers.file.v3.FileAccessLog", fields));
  };
  if (!input.admin_access_log_path.empty() && input.admin_access_log_path != "/dev/null")
    return to_file(input.admin_access_log_path, {});
  const auto* enabled = input.access_logs.if_contains("Enabled");
  if (enabled == nullptr || *enabled != true)
    return {};
  object fields;
  if (const auto format = setting("JSONFormat"); !format.empty()) {
    auto parsed = parse_bootstrap_json(format);
    if (!parsed || !parsed->is_object())
      return {};  // as on the listeners, where the agent warns of it
    escape_format_strings(*parsed);
    fields["log_format"] = member_json("json_format", *std::move(parsed));
  } else if (const auto text = values::escape_stray_percents(setting("TextFormat"),
                                                             messages::format_origin::written);
             !text.empty()) {
    const boost::json::string line(text.ends_with('\n') ? text : text + '\n');
    fields["log_format"] = member_json("text_format_source", member_json("inline_string", line));
  }
  if (setting("Type") == "file")
    return to_file(setting("Path"), std::move(fields));
  const std::string stream = setting("Type") == "stderr" ? "Stderr" : "Stdout";
  return element_json(extension_json("envoy.access_loggers.stream",
                                     "extensions.access_loggers.stream.v3." + stream + "AccessLog",
                                     fields));
}

object dynamic_resources(const bootstrap_input& input) {
  // No timeout: a proxy that has no configuration yet must not report that it is ready.
  const object from_ads{
      {"ads", object()}, {"initial_fetch_timeout", "0s"}, {"resource_api_version", "V3"}};
  // By default Envoy waits up to 30 s to reconnect, and misses denies meanwhile.
  const object backoff{{"base_interval", "0.5s"}, {"max_interval", "2s"}};
  auto service =
      member_json("envoy_grpc", object{{"cluster_name", agent_cluster_name},
                                       {"retry_policy", member_json("retry_back_off", backoff)}});
  if (!input.token.empty())
    service["initial_metadata"] =
        element_json(object{{"key", "x-consul-token"}, {"value", input.token}});
  return {{"lds_config", from_ads},
          {"cds_config", from_ads},
          {"ads_config", object{{"api_type", "DELTA_GRPC"},
                                {"transport_api_version", "V3"},
                                {"set_node_on_first_message_only", true},
                                {"grpc_services", element_json(std::move(service))}}}};
}

object standard_bootstrap(const bootstrap_input& input, bootstrap_parts parts) {
  const auto add_list = [](object& to, const char* name, array list) {
    if (!list.empty())
      to[name] = std::move(list);
  };
  auto admin = member_json("address", address_json(input.admin));
  add_list(admin, "access_log", std::move(parts.admin_logs));
  object metadata{{"namespace", "default"}, {"partition", "default"}};
  if (!input.node_name.empty())
    metadata["node_name"] = input.node_name;
  // The expressions of intentions and routes exceed Envoy's default of 100.
  object layer{{"name", "base"},
               {"static_layer", member_json("re2.max_program_size.error_level", 1'048'576)}};
  auto& clusters = parts.resources.clusters;
  clusters.insert(clusters.begin(), agent_cluster(input));
  auto resources = member_json("clusters", std::move(clusters));
  add_list(resources, "listeners", std::move(parts.resources.listeners));
  add_list(resources, "secrets", std::move(parts.resources.secrets));
  object made{{"admin", std::move(admin)},
              {"node", object{{"cluster", input.service},
                              {"id", input.proxy_id},
                              {"metadata", std::move(metadata)}}},
              {"layered_runtime", member_json("layers", element_json(std::move(layer)))},
              {"static_resources", std::move(resources)},
              {"dynamic_resources", dynamic_resources(input)},
              {"stats_config", std::move(parts.stats_config)}};
  add_list(made, "stats_sinks", std::move(parts.stats_sinks));
  if (!parts.config.flush_interval.empty())
    made["stats_flush_interval"] = parts.config.flush_interval;
  if (parts.config.tracing)
    made["tracing"] = *parts.config.tracing;
  return made;
}

// Without its quotes or brackets, which the template has.
std::string inner_json(const boost::json::value& value) {
  const auto text = boost::json::serialize(value);
  return text.substr(1, text.size() - 2);
}

template_values values_for_template(const bootstrap_input& input, const bootstrap_parts& parts) {
  const auto& prometheus = input.prometheus;
  const auto port = [](std::uint16_t number) { return number == 0 ? "" : std::to_string(number); };
  template_values values{
      {"AdminAccessLogPath", input.admin_access_log_path},
      {"AdminBindAddress", input.admin.ip},
      {"AdminBindPort", std::to_string(input.admin.port)},
      {"AgentAddress", input.agent.ip},
      {"AgentCAPEM", input.agent_tls ? input.agent_tls->ca_pem : ""},
      {"AgentPort", port(input.agent.port)},
      {"AgentSocket", input.agent.socket_path},
      {"AgentTLS", input.agent_tls ? "true" : ""},
      {"Datacenter", input.datacenter},
      {"LocalAgentClusterName", agent_cluster_name},
      {"Namespace", ""},
      {"NodeName", input.node_name},
      {"Partition", ""},
      {"PrometheusBackendPort", port(prometheus.backend_port)},
      {"PrometheusCAFile", prometheus.ca_file},
      {"PrometheusCAPath", prometheus.ca_path},
      {"PrometheusCertFile", prometheus.cert_file},
      {"PrometheusKeyFile", prometheus.key_file},
      {"PrometheusScrapePath", prometheus.scrape_path},
      {"ProxyCluster", input.service},
      {"ProxyID", input.proxy_id},
      {"ProxySourceService", input.service},
      {"StatsFlushInterval", parts.config.flush_interval},
      {"Token", input.token},
  };
  for (auto& [name, text] : values)
    text = inner_json(boost::json::string(text));
  values["AdminAccessLogConfig"] = inner_json(parts.admin_logs);
  values["StaticClustersJSON"] = inner_json(parts.resources.clusters);
  values["StaticListenersJSON"] = inner_json(parts.resources.listeners);
  values["StaticSecretsJSON"] = inner_json(parts.resources.secrets);
  values["StatsSinksJSON"] =
      parts.stats_sinks.empty() ? "" : boost::json::serialize(parts.stats_sinks);
  values["StatsConfigJSON"] = boost::json::serialize(parts.stats_config);
  values["TracingConfigJSON"] =
      parts.config.tracing ? boost::json::serialize(*parts.config.tracing) : "";
  return values;
}

messages::result<std::string> templated_bootstrap(const bootstrap_input& input,
                                                  const bootstrap_parts& parts) {
  const auto text =
      expand_bootstrap_template(parts.config.json_template, values_for_template(input, parts));
  const auto parsed = text ? parse_bootstrap_json(*text) : text.error();
  if (!parsed)
    return messages::failure{parsed.error().code,
                             "Invalid envoy_bootstrap_json_tpl: " + parsed.error().detail};
  return boost::json::serialize(*parsed);
}

}  // namespace

messages::result<std::string> make_bootstrap(const bootstrap_input& input) {
  auto config = parse_bootstrap_config(input);
  if (!config)
    return config.error();
  bootstrap_parts parts;
  parts.resources = make_static_resources(input, *config);
  parts.stats_sinks = all_stats_sinks(*config);
  parts.stats_config = config->stats_config.value_or(object{
      {"stats_tags", stats_tags(input, config->stats_tags)}, {"use_all_default_tags", true}});
  parts.admin_logs = admin_access_logs(input);
  parts.config = *std::move(config);
  if (!parts.config.json_template.empty())
    return templated_bootstrap(input, parts);
  return boost::json::serialize(standard_bootstrap(input, std::move(parts)));
}

}  // namespace troupe::gateway::xds
