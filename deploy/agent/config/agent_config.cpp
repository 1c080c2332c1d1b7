// From merged keys to agent_config: one function a section, each the same step: what was given,
// else the default that stands in the struct.

#include "deploy/agent/config/agent_config.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <set>
#include <utility>

#include <unistd.h>

#include "actors/runtime/read_secret.hpp"
#include "deploy/agent/config/agent_config_addresses.hpp"
#include "deploy/agent/config/agent_config_mesh.hpp"
#include "deploy/agent/config/agent_config_take.hpp"
#include "deploy/agent/config/agent_effects.hpp"
#include "deploy/agent/config/agent_files.hpp"
#include "deploy/agent/config/agent_flags.hpp"
#include "deploy/agent/config/agent_warnings.hpp"
#include "deploy/agent/config/drill_config.hpp"
#include "deploy/agent/config/unset_values.hpp"
#include "messages/ensure.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/hcl/config_text.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/readable.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::agent {

namespace {

using messages::Config;
using messages::errc;
using messages::failure;
using messages::result;
using messages::hcl::parse_config_text;

// What -dev puts below everything that is given.
constexpr const char* dev_layer = R"(
  bind_addr = "127.0.0.1"
  server = true
  bootstrap = true
  enable_debug = true
  log_level = "DEBUG"
  ui_config { enabled = true }
  connect { enabled = true }
  gossip_lan {
    gossip_interval = "100ms"
    probe_interval = "100ms"
    probe_timeout = "100ms"
    suspicion_mult = 3
  }
  gossip_wan {
    gossip_interval = "100ms"
    probe_interval = "100ms"
    probe_timeout = "100ms"
    suspicion_mult = 3
  }
  performance { raft_multiplier = 1 }
  ports { grpc = 8502 }
)";

std::string host_name() {
  std::array<char, 256> name{};
  if (gethostname(name.data(), name.size() - 1) != 0)
    return {};
  return name.data();
}

// What other nodes are told must be text. Other values may name files, whose names are bytes.
void warn_of_stray_bytes(const std::string& what, agent_config& to) {
  to.warnings.push_back(what + " is not UTF-8: invalid bytes are shown as \ufffd");
}

std::string told(const std::string& text, const std::string& what, agent_config& to) {
  if (!messages::is_utf8(text))
    warn_of_stray_bytes(what, to);
  return messages::to_valid_utf8(text);
}

template <class Definition>
std::vector<Definition> told(const google::protobuf::RepeatedPtrField<Definition>& definitions,
                             const std::string& what, agent_config& to) {
  std::vector<Definition> all(definitions.begin(), definitions.end());
  std::set<std::string> labels;
  for (auto& one : all) {
    const bool had_stray_bytes = messages::make_texts_valid(one);
    const auto label = what + " " + (one.id().empty() ? one.name() : one.id());
    if (had_stray_bytes)
      warn_of_stray_bytes(label, to);
    if (!labels.insert(label).second)
      to.warnings.push_back(label + " is defined more than once; the last definition is used");
  }
  return all;
}

void take_node(const Config& from, agent_config& to) {
  take(from.has_server(), from.server(), to.server);
  take(from.has_bootstrap(), from.bootstrap(), to.bootstrap);
  to.node_name = told(from.has_node_name() ? from.node_name() : host_name(), "node_name", to);
  take(from.has_node_id(), messages::folded(from.node_id()), to.node_id);
  take(from.has_datacenter(), messages::folded(from.datacenter()), to.datacenter);
  to.primary_datacenter = from.has_primary_datacenter()
                              ? messages::folded(from.primary_datacenter())
                          : !from.acl_datacenter().empty() ? messages::folded(from.acl_datacenter())
                                                           : to.datacenter;
  for (const auto& [key, value] : from.node_meta())
    to.node_meta[key] = told(value, "node_meta", to);
  take(from.has_data_dir(), from.data_dir(), to.data_dir);
  to.locality.set_region(from.locality().region());
  to.locality.set_zone(from.locality().zone());
  take(from.has_pid_file(), from.pid_file(), to.pid_file);
  take(from.has_domain(), from.domain(), to.domain);
  if (!to.domain.ends_with('.'))
    to.domain += '.';
  take(from.has_alt_domain(), from.alt_domain(), to.alt_domain);
}

result<void> take_watches(const Config& from, agent_config& to) {
  for (int i = 0; i < from.watches_size(); ++i) {
    auto plan = actors::watches::parse_watch(from.watches(i));
    if (!plan)
      return failure{errc::bad_request,
                     "watches[" + std::to_string(i) + "]: " + plan.error().detail};
    to.watches.push_back(*std::move(plan));
  }
  return {};
}

result<void> take_ui(const Config& config, agent_config& out) {
  const auto& from = config.ui_config();
  auto& to = out.ui;
  take(config.has_ui(), config.ui(), to.enabled);
  take(config.has_ui_dir(), config.ui_dir(), to.directory);
  take(config.has_ui_content_path(), config.ui_content_path(), to.content_path);
  take(from.has_enabled(), from.enabled(), to.enabled);
  take(from.has_dir(), from.dir(), to.directory);
  take(from.has_content_path(), from.content_path(), to.content_path);
  // -dev turns the page on by itself, which does not stand against a directory.
  if (to.enabled && !to.directory.empty() && !out.dev)
    return failure{errc::bad_request,
                   "Both the ui_config.enabled and ui_config.dir (or -ui and -ui-dir) were "
                   "specified, please provide only one."};
  to.enabled = to.enabled || !to.directory.empty();
  if (!to.content_path.starts_with('/'))
    to.content_path.insert(0, "/");
  if (!to.content_path.ends_with('/'))
    to.content_path += '/';
  return {};
}

result<void> take_checks(const Config& from, agent_config& to) {
  auto& checks = to.checks;
  take(from.has_enable_script_checks(), from.enable_script_checks(), checks.enable_script_checks);
  take(from.has_enable_local_script_checks(), from.enable_local_script_checks(),
       checks.enable_local_script_checks);
  checks.shows_certificate = from.enable_agent_tls_for_checks();
  take_time(from.has_check_update_interval(), from.check_update_interval(), checks.update_interval);
  if (from.has_check_output_max_size() && from.check_output_max_size() < 1)
    return failure{errc::bad_request, "check_output_max_size cannot be " +
                                          std::to_string(from.check_output_max_size()) +
                                          ". Must be greater than zero"};
  take(from.has_check_output_max_size(), from.check_output_max_size(), checks.output_bytes_max);
  take(from.has_discard_check_output(), from.discard_check_output(), checks.discard_output);
  to.services = told(from.services(), "service", to);
  to.check_definitions = told(from.checks(), "check", to);
  return {};
}

void take_log(const Config& from, log_options& to) {
  take(from.has_log_level(), messages::folded(from.log_level()), to.level);
  to.level = to.level == "err" ? "error" : to.level;
  take(from.has_log_json(), from.log_json(), to.json);
  to.file.path = from.log_file();
  take_time(from.log_rotate_duration() != 0, from.log_rotate_duration(), to.file.rotate_duration);
  take(from.log_rotate_bytes() > 0, from.log_rotate_bytes(), to.file.rotate_bytes);
  take(from.has_log_rotate_max_files(), from.log_rotate_max_files(), to.file.rotate_files_max);
  take(from.has_enable_syslog(), from.enable_syslog(), to.syslog);
  take(!from.syslog_facility().empty(), from.syslog_facility(), to.syslog_facility);
}

void take_telemetry(const messages::TelemetryConfig& from, telemetry_options& to) {
  take(from.has_metrics_prefix(), from.metrics_prefix(), to.metrics_prefix);
  take(from.has_disable_hostname(), from.disable_hostname(), to.disable_hostname);
  take(from.has_filter_default(), from.filter_default(), to.filter_default);
  to.prefix_filter = {from.prefix_filter().begin(), from.prefix_filter().end()};
  take_time(from.has_prometheus_retention_time(), from.prometheus_retention_time(),
            to.prometheus_retention_time);
  to.statsd_address = from.statsd_address();
  to.dogstatsd_addr = from.dogstatsd_addr();
  to.dogstatsd_tags = {from.dogstatsd_tags().begin(), from.dogstatsd_tags().end()};
  take(from.has_enable_host_metrics(), from.enable_host_metrics(), to.enable_host_metrics);
  take(from.has_retry_failed_connection(), from.retry_failed_connection(),
       to.retry_failed_connection);
}

void take_the_rest(const Config& from, agent_config& to) {
  take_telemetry(from.telemetry(), to.telemetry);
  for (const auto& rule : to.telemetry.prefix_filter) {
    if (!rule.starts_with('+') && !rule.starts_with('-'))
      to.warnings.push_back("telemetry.prefix_filter: " + messages::go_quote(rule) +
                            " has no effect: it must begin with + or -");
  }
  take_time(from.has_default_query_time(), from.default_query_time(), to.default_query_time);
  take_time(from.has_max_query_time(), from.max_query_time(), to.max_query_time);
  take_time(from.session_ttl_min() > 0, from.session_ttl_min(), to.session_ttl_min);
  take(from.has_disable_kv_key_validation(), from.disable_kv_key_validation(),
       to.disable_kv_key_validation);
  take(from.has_disable_http_unprintable_char_filter(), from.disable_http_unprintable_char_filter(),
       to.disable_http_unprintable_char_filter);
  take(from.has_disable_remote_exec(), from.disable_remote_exec(), to.disable_remote_exec);
  take_time(from.discovery_max_stale() > 0, from.discovery_max_stale(), to.discovery_max_stale);
  to.auto_reload_config = from.auto_reload_config();
  take(from.has_enable_debug(), from.enable_debug(), to.enable_debug);
}

// Of another provider's settings only the cluster's id is ours. An agent has to start with what it
// started with when none of the others had an effect.
void take_connect(const Config& from, agent_config& to) {
  const auto& connect = from.connect();
  take(connect.has_enabled(), connect.enabled(), to.connect_enabled);
  const auto& ca = connect.ca_config().fields();
  if (const auto id = ca.find("cluster_id"); id != ca.end())
    to.connect_cluster_id = id->second.string_value();
  if (connect.has_ca_provider() && connect.ca_provider() != "consul")
    return;
  const auto read = messages::from_json(messages::to_json(connect.ca_config()), to.connect_ca,
                                        {.snake_case = true, .ignore_unknown = true});
  if (read)
    return;
  to.connect_ca.Clear();
  to.warnings.push_back("connect.ca_config: has no effect: " + read.error().detail);
}

}  // namespace

result<agent_config> make_agent_config(Config given, bool dev) {
  agent_config out;
  out.dev = dev;
  auto idle = effects_of(given);
  if (!idle)
    return idle.error();
  out.warnings = *std::move(idle);
  clear_unset_values(given, out.warnings);
  Config all;
  if (dev) {
    auto layer = parse_config_text("dev", dev_layer, false);
    messages::ensure(layer.has_value());
    all = *std::move(layer);
  }
  all.MergeFrom(given);
  take_node(all, out);
  take_ports(all, out);
  out.grpc.port_is_default = !given.ports().has_grpc();
  out.grpc.tls_port_is_default = !given.ports().has_grpc_tls();
  take_joining(all, out);
  take_encryption(all, out);
  take_gossip(all.gossip_lan(), out.gossip_lan);
  take_gossip(all.gossip_wan(), out.gossip_wan);
  limit_probe_timeouts(out);
  take_http(all, out);
  take_log(all, out.log);
  take_the_rest(all, out);
  take_connect(all, out);
  out.tls = tls_options_of(all);
  auto enrollment = enrollment_of(all);
  if (!enrollment)
    return enrollment.error();
  out.enrollment = *std::move(enrollment);
  const bool gets_certificate = out.enrollment.wanted;
  out.tls.seals_links = out.tls.seals_links || gets_certificate;
  if (out.ports.https > 0 && out.tls.https.cert_file.empty() && !gets_certificate)
    out.warnings.emplace_back(
        "ports.https: TLS handshakes will fail without cert_file and key_file");
  if (out.ports.dns_tls > 0 && out.tls.dns.cert_file.empty() && !gets_certificate)
    out.warnings.emplace_back(
        "ports.dns_tls: TLS handshakes will fail without cert_file and key_file");
  for (const auto step :
       {take_bootstrap, take_raft, take_autopilot, take_limits, take_dns, take_ui, take_checks,
        take_watches, take_replicates, take_acl, take_audit, take_allowed_networks,
        take_saved_snapshots, take_grpc, take_mesh, take_exclusion, take_bootstrap_entries}) {
    if (const auto done = step(all, out); !done)
      return done.error();
  }
  if (const auto done = take_addresses(all, out); !done)
    return done.error();
  out.source = std::move(given);
  for (auto& warning : conflict_warnings(out))
    out.warnings.push_back(std::move(warning));
  return out;
}

result<agent_config> parse_agent_command_line(const std::vector<std::string>& args) {
  watched_files inputs;
  return load_agent_config(args, inputs);
}

result<agent_config> load_agent_config(const std::vector<std::string>& args,
                                       watched_files& inputs) {
  auto flags = read_agent_flags(args);
  if (!flags)
    return flags.error();
  // As from an unset shell variable: it must not start a production server.
  const auto is_drill_flag = [](std::string_view word) {
    return word.starts_with("-drill") || word.starts_with("--drill");
  };
  if (flags->drill.empty() && std::ranges::any_of(args, is_drill_flag))
    return messages::failure{messages::errc::bad_request,
                             "-drill needs a snapshot or a data directory"};
  const auto& format = flags->config_format;
  for (const auto& path : flags->config_paths)
    watch_file(inputs, path, !format.empty());
  const auto read = [&inputs](const messages::hcl::secret_source& source) {
    if (source.is_file)
      watch_file(inputs, source.name);
    return actors::read_secret(source);
  };
  std::vector<std::string> skipped;
  auto sources = read_config_files(flags->config_paths, format, skipped);
  if (!sources)
    return sources.error();
  for (std::size_t i = 0; i < flags->hcl.size(); ++i)
    sources->push_back({"flags-" + std::to_string(i) + ".hcl", flags->hcl[i]});
  return build_from_sources(*sources, read, [&](Config given) -> result<agent_config> {
    given.MergeFrom(flags->given);
    auto completed = with_what_agents_share(std::move(given));
    if (!completed)
      return completed.error();
    if (!flags->drill.empty())
      completed = drill_config(*completed, *flags);
    auto config = make_agent_config(*std::move(completed), flags->dev);
    if (!config)
      return config;
    watch_tls_files(inputs, config->tls);
    config->drill = flags->drill;
    config->inputs = inputs;
    config->arguments = args;
    config->config_paths = flags->config_paths;
    config->config_format = format;
    config->warnings.insert(config->warnings.begin(), skipped.begin(), skipped.end());
    if (const auto valid = config->validate(); !valid)
      return valid.error();
    return config;
  });
}

}  // namespace troupe::agent
