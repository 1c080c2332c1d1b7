#include "deploy/agent/config/effective_settings.hpp"

#include <concepts>
#include <utility>

#include <fmt/format.h>

#include "actors/runtime/target_url.hpp"
#include "deploy/agent/cloud_join/cloud_entry.hpp"
#include "deploy/agent/config/agent_config_mesh.hpp"
#include "deploy/agent/config/agent_config_peering.hpp"
#include "deploy/agent/config/agent_config_take.hpp"
#include "deploy/agent/config/agent_config_ui.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/authority_update.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/limits/ca.hpp"

namespace troupe::agent {

namespace {

struct setting_values {
  void put(const std::string& key, duration value) { all[key] = messages::to_go_duration(value); }
  void put(const std::string& key, const char* value) { all[key] = std::string(value); }
  template <class T>
  void put(const std::string& key, const T& value) {
    if constexpr (std::integral<T> && !std::same_as<T, bool>)
      all[key] = static_cast<std::int64_t>(value);
    else
      all[key] = value;
  }

  std::map<std::string, setting_value> all;
};

std::string space_separated(const std::vector<std::string>& words) {
  return fmt::format("{}", fmt::join(words, " "));
}

std::vector<std::string> redacted_entries(std::vector<std::string> entries) {
  for (auto& each : entries)
    each = cloud_join::redacted_entry(each);
  return entries;
}

void put_node(const agent_config& config, setting_values& to) {
  to.put("server", config.server);
  to.put("bootstrap", config.bootstrap);
  to.put("bootstrap_expect", config.bootstrap_expect);
  to.put("read_replica", config.read_replica);
  to.put("datacenter", config.datacenter);
  to.put("primary_datacenter", config.primary_datacenter);
  to.put("node_name", config.node_name);
  to.put("node_id", config.node_id);
  to.put("node_meta", config.node_meta);
  to.put("data_dir", config.data_dir);
  to.put("pid_file", config.pid_file);
  to.put("auto_reload_config", config.auto_reload_config);
  to.put("log_level", config.log.level);
  to.put("log_json", config.log.json);
  to.put("log_file", config.log.file.path);
  to.put("log_rotate_duration", config.log.file.rotate_duration);
  to.put("log_rotate_bytes", config.log.file.rotate_bytes);
  to.put("log_rotate_max_files", config.log.file.rotate_files_max);
  to.put("enable_syslog", config.log.syslog);
  to.put("syslog_facility", config.log.syslog_facility);
  const auto& telemetry = config.telemetry;
  to.put("telemetry.metrics_prefix", telemetry.metrics_prefix);
  to.put("telemetry.disable_hostname", telemetry.disable_hostname);
  to.put("telemetry.filter_default", telemetry.filter_default);
  to.put("telemetry.prefix_filter", telemetry.prefix_filter);
  to.put("telemetry.prometheus_retention_time", telemetry.prometheus_retention_time);
  to.put("telemetry.statsd_address", telemetry.statsd_address);
  to.put("telemetry.dogstatsd_addr", telemetry.dogstatsd_addr);
  to.put("telemetry.dogstatsd_tags", telemetry.dogstatsd_tags);
  to.put("telemetry.enable_host_metrics", telemetry.enable_host_metrics);
  to.put("telemetry.retry_failed_connection", telemetry.retry_failed_connection);
}

void put_listeners(const agent_config& config, setting_values& to) {
  const auto& addresses = config.addresses;
  to.put("bind_addr", addresses.bind);
  to.put("client_addr", space_separated(addresses.client));
  to.put("advertise_addr", addresses.advertise);
  to.put("advertise_addr_wan", addresses.advertise_wan);
  to.put("addresses.dns", space_separated(addresses.dns));
  to.put("addresses.http", space_separated(addresses.http));
  to.put("addresses.https", space_separated(addresses.https));
  to.put("addresses.grpc", space_separated(addresses.grpc));
  to.put("addresses.grpc_tls", space_separated(addresses.grpc_tls));
  to.put("serf_lan", addresses.serf_lan_bind);
  to.put("serf_wan", addresses.serf_wan_bind);
  to.put("serf_lan_allowed_cidrs", config.gossip_lan.allowed_cidrs.cidrs());
  to.put("serf_wan_allowed_cidrs", config.gossip_wan.allowed_cidrs.cidrs());
  to.put("translate_wan_addrs", config.translate_wan_addrs);
  to.put("ports.dns", config.ports.dns);
  to.put("ports.dns_tls", config.ports.dns_tls);
  to.put("ports.http", config.ports.http);
  to.put("ports.https", config.ports.https);
  to.put("ports.grpc", config.ports.grpc);
  to.put("ports.grpc_tls", config.ports.grpc_tls);
  to.put("performance.grpc_keepalive_interval", config.grpc.keepalive_interval);
  to.put("performance.grpc_keepalive_timeout", config.grpc.keepalive_timeout);
  to.put("ports.server", config.ports.server);
  to.put("ports.serf_lan", config.ports.serf_lan);
  to.put("ports.serf_wan", config.ports.serf_wan);
  to.put("ports.sidecar_min_port", sidecar_ports_of(config.source).min);
  to.put("ports.sidecar_max_port", sidecar_ports_of(config.source).max);
  to.put("ports.expose_min_port", config.ports.expose_min);
  to.put("ports.expose_max_port", config.ports.expose_max);
  to.put("unix_sockets.user", config.unix_sockets.user);
  to.put("unix_sockets.group", config.unix_sockets.group);
  to.put("unix_sockets.mode", config.unix_sockets.mode);
}

void put_membership(const agent_config& config, setting_values& to) {
  for (const auto& [suffix, join] :
       {std::pair("", &config.retry_join), std::pair("_wan", &config.retry_join_wan)}) {
    to.put(std::string("retry_join") + suffix, redacted_entries(join->addresses));
    to.put(std::string("retry_interval") + suffix, join->interval);
    to.put(std::string("retry_max") + suffix, join->attempts_max);
  }
  for (const auto& [name, gossip] : {std::pair("gossip_lan.", &config.gossip_lan),
                                     std::pair("gossip_wan.", &config.gossip_wan)}) {
    const std::string block = name;
    to.put(block + "gossip_nodes", gossip->gossip_nodes);
    to.put(block + "gossip_interval", gossip->gossip_interval);
    to.put(block + "probe_interval", gossip->probe_interval);
    to.put(block + "probe_timeout", gossip->probe_timeout);
    to.put(block + "retransmit_mult", gossip->retransmit_multiplier);
    to.put(block + "suspicion_mult", gossip->suspicion_multiplier);
  }
  to.put("rejoin_after_leave", config.rejoin_after_leave);
  to.put("leave_on_terminate", config.leave_on_terminate);
  to.put("skip_leave_on_interrupt", config.skip_leave_on_interrupt);
  to.put("reconnect_timeout", config.reconnect_timeout);
  to.put("reconnect_timeout_wan", config.reconnect_timeout_wan);
  to.put("advertise_reconnect_timeout", config.advertise_reconnect_timeout);
  to.put("disable_coordinates", !config.coordinates_enabled);
  to.put("external_checks.enabled", config.checks.external);
  to.put("external_checks.allowed_cidrs", config.checks.external_targets.cidrs());
  to.put("locality.region", config.locality.region());
  to.put("locality.zone", config.locality.zone());
  to.put("exclude_unresponsive_nodes", config.exclude_unresponsive_nodes);
  to.put("exclusion_probe_interval", config.exclusion.probe_interval);
  to.put("exclusion_timeout", config.exclusion.timeout);
  to.put("encrypt", config.encryption.key);
  to.put("encrypt_verify_incoming", config.encryption.verify_incoming);
  to.put("encrypt_verify_outgoing", config.encryption.verify_outgoing);
  to.put("disable_keyring_file", !config.encryption.keeps_keyring);
}

template <class Definitions, class Name>
std::vector<std::string> names_in(const Definitions& all, Name name) {
  std::vector<std::string> names;
  names.reserve(all.size());
  for (const auto& each : all)
    names.push_back(name(each));
  return names;
}

void put_checks(const agent_config& config, setting_values& to) {
  const auto name = [](const auto& definition) { return definition.name(); };
  to.put("services", names_in(config.services, name));
  to.put("checks", names_in(config.check_definitions, name));
  to.put("watches", names_in(config.watches, [](const auto& watch) { return watch.type; }));
  to.put("enable_script_checks", config.checks.enable_script_checks);
  to.put("enable_local_script_checks", config.checks.enable_local_script_checks);
  to.put("check_update_interval", config.checks.update_interval);
  to.put("check_output_max_size", config.checks.output_bytes_max);
  to.put("discard_check_output", config.checks.discard_output);
  to.put("enable_agent_tls_for_checks", config.checks.shows_certificate);
  to.put("disable_remote_exec", config.disable_remote_exec);
}

void put_requests(const agent_config& config, setting_values& to) {
  to.put("default_query_time", config.default_query_time);
  to.put("max_query_time", config.max_query_time);
  to.put("session_ttl_min", config.session_ttl_min);
  to.put("discovery_max_stale", config.discovery_max_stale);
  to.put("disable_http_unprintable_char_filter", config.disable_http_unprintable_char_filter);
  to.put("disable_kv_key_validation", config.disable_kv_key_validation);
  to.put("enable_debug", config.enable_debug);
  to.put("ui_config.enabled", config.ui.enabled);
  to.put("ui_config.dir", config.ui.directory);
  to.put("ui_config.content_path", config.ui.content_path);
  const auto metrics = read_ui_metrics(config.source.ui_config()).valid;
  to.put("ui_config.metrics_provider", metrics.provider);
  to.put("ui_config.metrics_proxy.base_url", actors::without_password(metrics.base_url));
  to.put("ui_config.metrics_proxy.path_allowlist", metrics.path_allowlist);
  const auto header =
      metrics.headers.empty() ? std::pair<std::string, std::string>() : metrics.headers.front();
  to.put("ui_config.metrics_proxy.add_headers[].name", header.first);
  to.put("ui_config.metrics_proxy.add_headers[].value", header.second);
  to.put("ui_config.dashboard_url_templates", metrics.dashboard_url_templates);
  const auto& http = config.http;
  to.put("http_config.block_endpoints", http.block_endpoints);
  to.put("http_config.response_headers", http.response_headers);
  to.put("http_config.allow_write_http_from", http.allow_write_from.cidrs());
  to.put("http_config.use_cache", http.use_cache);
  to.put("http_config.max_header_bytes", http.header_bytes_max);
  to.put("http_config.read_timeout", http.read_timeout);
  to.put("http_config.write_timeout", http.write_timeout);
  to.put("http_config.read_header_timeout", http.read_header_timeout);
  to.put("http_config.idle_timeout", http.idle_timeout);
  const auto& limits = config.limits;
  to.put("limits.http_max_conns_per_client", limits.connections_per_client_max);
  to.put("limits.rpc_handshake_timeout", limits.handshake_timeout);
  to.put("limits.rpc_client_timeout", limits.request_timeout);
  to.put("limits.rpc_max_conns_per_client", limits.connections_per_node_max);
  to.put("limits.rpc_rate", limits.calls_rate);
  to.put("limits.rpc_max_burst", limits.calls_burst);
  to.put("limits.kv_max_value_size", limits.kv_value_bytes_max);
  to.put("limits.txn_max_req_len", limits.txn_request_bytes_max);
  to.put("limits.request_limits.mode", limits.mode == actors::limits_mode::enforcing ? "enforcing"
                                       : limits.mode == actors::limits_mode::permissive
                                           ? "permissive"
                                           : "disabled");
  to.put("limits.request_limits.read_rate", limits.read_rate);
  to.put("limits.request_limits.write_rate", limits.write_rate);
}

void put_dns(const agent_config& config, setting_values& to) {
  const auto& dns = config.dns;
  std::map<std::string, std::string> ttls;
  for (const auto& [name, ttl] : dns.service_ttl)
    ttls[name] = messages::to_go_duration(ttl);
  to.put("domain", config.domain);
  to.put("alt_domain", config.alt_domain);
  to.put("recursors", config.recursors);
  to.put("dns_config.allow_stale", dns.allow_stale);
  to.put("dns_config.max_stale", dns.max_stale);
  to.put("dns_config.node_ttl", dns.node_ttl);
  to.put("dns_config.service_ttl", ttls);
  to.put("dns_config.only_passing", dns.only_passing);
  to.put("dns_config.prioritize_by_locality", dns.prioritize_by_locality);
  to.put("dns_config.enable_truncate", dns.enable_truncate);
  to.put("dns_config.recursor_timeout", dns.recursor_timeout);
  to.put("dns_config.recursor_strategy", dns.random_recursors ? "random" : "sequential");
  to.put("dns_config.disable_compression", dns.disable_compression);
  to.put("dns_config.udp_answer_limit", dns.udp_answer_limit);
  to.put("dns_config.a_record_limit", dns.a_record_limit);
  to.put("dns_config.enable_additional_node_meta_txt", dns.enable_additional_node_meta_txt);
  to.put("dns_config.soa.refresh", dns.soa_refresh_s);
  to.put("dns_config.soa.retry", dns.soa_retry_s);
  to.put("dns_config.soa.expire", dns.soa_expire_s);
  to.put("dns_config.soa.min_ttl", dns.soa_min_ttl_s);
  to.put("dns_config.use_cache", dns.use_cache);
  to.put("dns_config.cache_max_age", dns.cache_max_age);
}

void put_raft(const agent_config& config, setting_values& to) {
  to.put("performance.raft_multiplier", config.raft.timing.election_timeout / raft_base_timeout);
  to.put("performance.leave_drain_time", config.leave_drain_time);
  to.put("performance.rpc_hold_timeout", config.rpc_hold_timeout);
  to.put("raft_snapshot_threshold", config.raft.snapshots.threshold_entries);
  to.put("raft_snapshot_interval", duration(config.raft.snapshots.interval_min));
  to.put("raft_trailing_logs", config.raft.snapshots.trailing_entries);
  to.put("disposable_data", config.dev || config.source.disposable_data());
  to.put("state_check_interval", config.raft.state_check_interval);
  const auto& autopilot = config.autopilot;
  to.put("autopilot.cleanup_dead_servers", autopilot.cleanup_dead_servers);
  to.put("autopilot.last_contact_threshold", autopilot.last_contact_threshold);
  to.put("autopilot.max_trailing_logs", autopilot.max_trailing_logs);
  to.put("autopilot.min_quorum", autopilot.min_quorum);
  to.put("autopilot.server_stabilization_time", autopilot.server_stabilization_time);
  to.put("autopilot.redundancy_zone_tag", autopilot.redundancy_zone_tag);
  to.put("autopilot.disable_upgrade_migration", autopilot.disable_upgrade_migration);
  to.put("autopilot.upgrade_version_tag", autopilot.upgrade_version_tag);
}

void put_backups(const agent_config& config, setting_values& to) {
  const auto& first_state = config.source.bootstrap_snapshot();
  to.put("bootstrap_snapshot.path", first_state.path());
  to.put("bootstrap_snapshot.from_datacenter", first_state.from_datacenter());
  to.put("bootstrap_snapshot.accept_loss",
         std::vector(first_state.accept_loss().begin(), first_state.accept_loss().end()));
  const auto& saved = config.saved_snapshots;
  to.put("snapshots.path", saved.path);
  to.put("snapshots.interval", saved.interval);
  to.put("snapshots.keep", saved.keep);
  to.put("snapshots.keep_for", saved.keep_for);
  to.put("snapshots.aws_storage.access_key_id", saved.s3.credentials.key_id);
  to.put("snapshots.aws_storage.secret_access_key", saved.s3.credentials.secret);
  to.put("snapshots.aws_storage.s3_region", saved.s3.region);
  to.put("snapshots.aws_storage.s3_bucket", saved.s3.bucket);
  to.put("snapshots.aws_storage.s3_key_prefix", saved.s3.key_prefix);
  to.put("snapshots.aws_storage.s3_endpoint", saved.s3.endpoint);
  to.put("snapshots.aws_storage.s3_server_side_encryption", saved.s3.server_side_encryption);
  to.put("snapshots.aws_storage.s3_enable_kms", saved.s3.enable_kms);
  to.put("snapshots.aws_storage.s3_kms_key", saved.s3.kms_key);
  if (config.replicate.empty())
    return;
  const auto& first = config.replicate.front();
  const bool pulls = first.to == config.datacenter;
  to.put("replicate[].datacenter", pulls ? first.from : first.to);
  to.put("replicate[].prefix", first.prefix);
  to.put("replicate[].direction", pulls ? "from" : "to");
}

void put_acl(const agent_config& config, setting_values& to) {
  const auto& acl = config.acl;
  to.put("acl.enabled", acl.enabled);
  to.put("acl.default_policy", acl.default_policy);
  to.put("acl.down_policy", acl.down_policy);
  for (const auto* key : {"acl.token_ttl", "acl.policy_ttl", "acl.role_ttl"})
    to.put(key, acl.token_ttl);
  to.put("acl.enable_key_list_policy", acl.lists_need_permission);
  to.put("acl.enable_token_replication", acl.token_replication.value_or(false));
  to.put("acl.enable_token_persistence", acl.keeps_tokens);
  to.put("acl.enforce", acl.enforces);
  to.put("acl.allow_tokenless_agents", acl.allow_tokenless_agents);
  to.put("acl.tokens.initial_management", acl.initial_management);
  to.put("acl.tokens.default", acl.default_token);
  to.put("acl.tokens.agent", acl.agent_token);
  to.put("acl.tokens.agent_recovery", acl.recovery_token);
  to.put("acl.tokens.replication", acl.replication_token);
  to.put("acl.tokens.dns", acl.dns_token);
  to.put("acl.tokens.config_file_service_registration", acl.config_file_token);
  to.put("audit.enabled", !config.audit_sinks.empty());
  if (config.audit_sinks.empty())
    return;
  const auto& sink = config.audit_sinks.begin()->second;
  to.put("audit.sink[].type", "file");
  to.put("audit.sink[].format", "json");
  to.put("audit.sink[].delivery_guarantee", "best-effort");
  to.put("audit.sink[].path", sink.path);
  to.put("audit.sink[].mode", fmt::format("{:04o}", sink.mode.value_or(0)));
  to.put("audit.sink[].rotate_duration", sink.rotate_duration);
  to.put("audit.sink[].rotate_bytes", sink.rotate_bytes);
  to.put("audit.sink[].rotate_max_files", sink.rotate_files_max);
}

void put_tls_block(const std::string& block, const actors::net::tls_settings& from,
                   setting_values& to) {
  to.put(block + "ca_file", from.ca_file);
  to.put(block + "ca_path", from.ca_path);
  to.put(block + "cert_file", from.cert_file);
  to.put(block + "key_file", from.key_file);
  to.put(block + "tls_min_version", from.min_version);
  to.put(block + "tls_cipher_suites", from.cipher_suites);
  to.put(block + "verify_incoming", from.wanted == actors::net::wanted_certificate::always);
}

void put_tls(const agent_config& config, setting_values& to) {
  auto without_overrides = config.source;
  without_overrides.clear_verify_incoming_rpc();
  without_overrides.mutable_tls()->clear_internal_rpc();
  for (const auto& [name, tls] : {std::pair("tls.defaults.", tls_options_of(without_overrides)),
                                  std::pair("tls.internal_rpc.", config.tls)}) {
    const std::string block = name;
    put_tls_block(block, tls.internal, to);
    to.put(block + "verify_outgoing", tls.seals_links);
    to.put(block + "verify_server_hostname", tls.checks_server_names);
  }
  put_tls_block("tls.https.", config.tls.https, to);
  put_tls_block("tls.grpc.", config.tls.grpc, to);
  to.put("tls.grpc.use_auto_cert", config.tls.grpc_uses_enrolled);
  put_tls_block("tls.dns.", config.tls.dns, to);
  const auto& enrollment = config.enrollment;
  const std::vector<std::string> none;
  to.put("auto_encrypt.tls", enrollment.wanted && !enrollment.by_token);
  to.put("auto_encrypt.allow_tls", enrollment.anybody);
  to.put("auto_encrypt.dns_san", enrollment.by_token ? none : enrollment.names);
  to.put("auto_encrypt.ip_san", enrollment.by_token ? none : enrollment.addresses);
  to.put("auto_config.enabled", enrollment.by_token);
  to.put("auto_config.intro_token", enrollment.intro_token);
  to.put("auto_config.intro_token_file", enrollment.intro_token_file);
  to.put("auto_config.server_addresses", redacted_entries(enrollment.servers));
  to.put("auto_config.dns_sans", enrollment.by_token ? enrollment.names : none);
  to.put("auto_config.ip_sans", enrollment.by_token ? enrollment.addresses : none);
}

void put_mesh(const agent_config& config, setting_values& to) {
  to.put("peering.enabled", is_peering_enabled(config.source));
  to.put("connect.enabled", config.connect_enabled);
  to.put("connect.hosted_sidecars", config.hosted_sidecars);
  to.put("connect.hosted_sidecars_from_api", config.hosted_sidecars_from_api);
  to.put("connect.hosted_sidecars_timeout", config.hosted_sidecars_timeout);
  to.put("enable_central_service_config", config.central_service_config);
  const auto& policy = config.default_intention_policy;
  to.put("default_intention_policy", !policy.empty()      ? policy
                                     : config.acl.enabled ? config.acl.default_policy
                                                          : "allow");
  messages::CaConfiguration given;
  *given.mutable_config() = config.connect_ca;
  const auto ca = messages::certificates::with_defaults(std::move(given)).config();
  const messages::certificates::root_options root;
  const auto& type = ca.private_key_type().empty() ? root.key_type : ca.private_key_type();
  const int bits = type == "rsa" ? 2048 : root.key_bits;
  to.put("connect.ca_config.cluster_id", config.connect_cluster_id);
  to.put("connect.ca_config.leaf_cert_ttl", duration(ca.leaf_cert_ttl()));
  to.put("connect.ca_config.intermediate_cert_ttl", duration(ca.intermediate_cert_ttl()));
  to.put("connect.ca_config.root_cert_ttl", duration(ca.root_cert_ttl()));
  to.put("connect.ca_config.private_key_type", type);
  to.put("connect.ca_config.private_key_bits",
         ca.private_key_bits() != 0 ? ca.private_key_bits() : bits);
  to.put("connect.ca_config.private_key", ca.private_key());
  to.put("connect.ca_config.csr_max_per_second", ca.has_csr_max_per_second()
                                                     ? ca.csr_max_per_second()
                                                     : messages::limits::csr_per_second_default);
  to.put("connect.ca_config.csr_max_concurrent", ca.csr_max_concurrent());
  to.put("connect.ca_config.root_cert", ca.root_cert());
}

}  // namespace

std::map<std::string, setting_value> effective_settings(const agent_config& config) {
  setting_values values;
  for (const auto put : {put_node, put_listeners, put_membership, put_checks, put_requests, put_dns,
                         put_raft, put_backups, put_acl, put_tls, put_mesh})
    put(config, values);
  return std::move(values.all);
}

}  // namespace troupe::agent
