#include "deploy/agent/config/debug_config.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <type_traits>
#include <utility>

#include <fmt/format.h>

#include "deploy/agent/cloud_join/cloud_entry.hpp"
#include "deploy/agent/config/agent_config_peering.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/network/host_port.hpp"
#include "messages/text/ascii.hpp"
#include "messages/version.hpp"

namespace troupe::agent {

namespace {

using google::protobuf::Struct;
using google::protobuf::Value;

// An object that takes members of every type that the configuration has.
class shown_object {
 public:
  explicit shown_object(Struct& to) : members_(*to.mutable_fields()) {}

  template <class T>
  void set(const std::string& name, const T& what) {
    put(members_[name], what);
  }
  shown_object object(const std::string& name) {
    return shown_object(*members_[name].mutable_struct_value());
  }

 private:
  static void put(Value& to, const std::string& what) { to.set_string_value(what); }
  static void put(Value& to, duration what) { to.set_string_value(messages::to_go_duration(what)); }
  static void put(Value& to, bool what) { to.set_bool_value(what); }
  template <class Number>
  requires std::is_arithmetic_v<Number>
  static void put(Value& to, Number what) { to.set_number_value(static_cast<double>(what)); }
  static void put(Value& to, const std::vector<std::string>& what) {
    auto& list = *to.mutable_list_value();
    for (const auto& each : what)
      list.add_values()->set_string_value(each);
  }
  template <class Mapped>
  static void put(Value& to, const std::map<std::string, Mapped>& what) {
    shown_object object(*to.mutable_struct_value());
    for (const auto& [name, each] : what)
      object.set(name, each);
  }

  google::protobuf::Map<std::string, Value>& members_;
};

std::string tcp_address(const std::string& host, int port) {
  return "tcp://" + messages::host_port(host, std::to_string(port));
}

// "exec=/bin/find token=hidden"
std::string without_secrets(std::string_view address) {
  if (cloud_join::is_cloud_entry(address))
    return cloud_join::redacted_entry(address);
  constexpr std::array<std::string_view, 4> secret = {"key", "secret", "token", "password"};
  std::string out;
  while (!address.empty()) {
    const auto word = address.substr(0, address.find(' '));
    const auto equals = word.find('=');
    const auto name = messages::folded(word.substr(0, equals));
    const bool hidden = equals != std::string_view::npos &&
                        std::any_of(secret.begin(), secret.end(), [&](auto part) {
                          return name.find(part) != std::string::npos;
                        });
    out.append(out.empty() ? "" : " ").append(hidden ? word.substr(0, equals + 1) : word);
    out.append(hidden ? "hidden" : "");
    address.remove_prefix(std::min(address.size(), word.size() + 1));
  }
  return out;
}

void show_node(const agent_config& config, shown_object& to) {
  to.set("AutoReloadConfig", config.auto_reload_config);
  to.set("Bootstrap", config.bootstrap);
  to.set("BootstrapExpect", config.bootstrap_expect);
  to.set("DataDir", config.data_dir);
  to.set("Datacenter", config.datacenter);
  to.set("DevMode", config.dev);
  to.set("DiscoveryMaxStale", config.discovery_max_stale);
  to.set("EnableDebug", config.enable_debug);
  to.set("LeaveDrainTime", config.leave_drain_time);
  to.set("LeaveOnTerm", config.leave_on_terminate);
  to.set("NodeMeta", config.node_meta);
  to.set("NodeName", config.node_name);
  to.set("PidFile", config.pid_file);
  to.set("PrimaryDatacenter", config.primary_datacenter);
  to.set("ReadReplica", config.read_replica);
  to.set("ServerMode", config.server);
  to.set("SessionTTLMin", config.session_ttl_min);
  to.set("SkipLeaveOnInt", config.skip_leave_on_interrupt);
  auto logging = to.object("Logging");
  logging.set("LogJSON", config.log.json);
  logging.set("LogLevel", config.log.level);
}

void show_gossip(const agent_config& config, shown_object& to) {
  for (const auto& [name, gossip] :
       {std::pair("GossipLAN", &config.gossip_lan), std::pair("GossipWAN", &config.gossip_wan)}) {
    const std::string pool = name;
    to.set(pool + "GossipInterval", gossip->gossip_interval);
    to.set(pool + "GossipNodes", gossip->gossip_nodes);
    to.set(pool + "ProbeInterval", gossip->probe_interval);
    to.set(pool + "ProbeTimeout", gossip->probe_timeout);
    to.set(pool + "RetransmitMult", gossip->retransmit_multiplier);
    to.set(pool + "SuspicionMult", gossip->suspicion_multiplier);
  }
}

void show_network(const agent_config& config, shown_object& to) {
  const auto& addresses = config.addresses;
  to.set("AdvertiseAddrLAN", addresses.advertise);
  to.set("AdvertiseAddrWAN", addresses.advertise_wan);
  to.set("AllowWriteHTTPFrom", config.http.allow_write_from.cidrs());
  to.set("BindAddr", addresses.bind);
  to.set("ClientAddrs", addresses.client);
  to.set("DNSPort", config.ports.dns);
  to.set("HTTPPort", config.ports.http);
  to.set("SerfAdvertiseAddrLAN", tcp_address(addresses.advertise, config.ports.serf_lan));
  to.set("SerfAdvertiseAddrWAN", tcp_address(addresses.advertise_wan, config.ports.serf_wan));
  to.set("SerfAllowedCIDRsLAN", config.gossip_lan.allowed_cidrs.cidrs());
  to.set("SerfAllowedCIDRsWAN", config.gossip_wan.allowed_cidrs.cidrs());
  to.set("SerfPortLAN", config.ports.serf_lan);
  to.set("SerfPortWAN", config.ports.serf_wan);
  to.set("ServerPort", config.ports.server);
  for (const auto& [pool, join] :
       {std::pair{"LAN", &config.retry_join}, std::pair{"WAN", &config.retry_join_wan}}) {
    auto joined = join->addresses;
    for (auto& each : joined)
      each = without_secrets(each);
    to.set(fmt::format("RetryJoin{}", pool), joined);
    to.set(fmt::format("RetryJoinInterval{}", pool), join->interval);
    to.set(fmt::format("RetryJoinMaxAttempts{}", pool), join->attempts_max);
  }
}

void show_grpc(const agent_config& config, shown_object& to) {
  const auto listeners = [](std::vector<std::string> addresses, int port) {
    if (port <= 0)
      addresses.clear();
    for (auto& each : addresses)
      each = each.starts_with("unix://") ? each : tcp_address(each, port);
    return addresses;
  };
  to.set("PeeringEnabled", is_peering_enabled(config.source));
  to.set("ConnectEnabled", config.connect_enabled);
  to.set("ExposeMaxPort", config.ports.expose_max);
  to.set("ExposeMinPort", config.ports.expose_min);
  to.set("GRPCAddrs", listeners(config.addresses.grpc, config.ports.grpc));
  to.set("GRPCKeepaliveInterval", config.grpc.keepalive_interval);
  to.set("GRPCKeepaliveTimeout", config.grpc.keepalive_timeout);
  to.set("GRPCPort", config.ports.grpc);
  to.set("GRPCTLSAddrs", listeners(config.addresses.grpc_tls, config.ports.grpc_tls));
  to.set("GRPCTLSPort", config.ports.grpc_tls);
}

void show_dns(const agent_config& config, shown_object& to) {
  const auto& dns = config.dns;
  to.set("DNSARecordLimit", dns.a_record_limit);
  to.set("DNSAllowStale", dns.allow_stale);
  to.set("DNSAltDomain", config.alt_domain);
  to.set("DNSCacheMaxAge", dns.cache_max_age);
  to.set("DNSDisableCompression", dns.disable_compression);
  to.set("DNSDomain", config.domain);
  to.set("DNSEnableTruncate", dns.enable_truncate);
  to.set("DNSMaxStale", dns.max_stale);
  to.set("DNSNodeMetaTXT", dns.enable_additional_node_meta_txt);
  to.set("DNSNodeTTL", dns.node_ttl);
  to.set("DNSOnlyPassing", dns.only_passing);
  to.set("DNSRecursorTimeout", dns.recursor_timeout);
  to.set("DNSRecursors", config.recursors);
  to.set("DNSServiceTTL", dns.service_ttl);
  to.set("DNSUDPAnswerLimit", dns.udp_answer_limit);
  to.set("DNSUseCache", dns.use_cache);
  auto soa = to.object("DNSSOA");
  soa.set("Expire", dns.soa_expire_s);
  soa.set("Minttl", dns.soa_min_ttl_s);
  soa.set("Refresh", dns.soa_refresh_s);
  soa.set("Retry", dns.soa_retry_s);
}

void show_checks_and_limits(const agent_config& config, shown_object& to) {
  to.set("CheckOutputMaxSize", config.checks.output_bytes_max);
  to.set("CheckUpdateInterval", config.checks.update_interval);
  to.set("DiscardCheckOutput", config.checks.discard_output);
  to.set("EnableLocalScriptChecks", config.checks.enable_local_script_checks);
  to.set("EnableRemoteScriptChecks", config.checks.enable_script_checks);
  to.set("HTTPMaxConnsPerClient", config.limits.connections_per_client_max);
  to.set("HTTPResponseHeaders", config.http.response_headers);
  to.set("KVMaxValueSize", config.limits.kv_value_bytes_max);
  to.set("TxnMaxReqLen", config.limits.txn_request_bytes_max);
  auto telemetry = to.object("Telemetry");
  telemetry.set("DisableHostname", config.telemetry.disable_hostname);
  telemetry.set("DogstatsdAddr", config.telemetry.dogstatsd_addr);
  telemetry.set("DogstatsdTags", config.telemetry.dogstatsd_tags);
  telemetry.set("EnableHostMetrics", config.telemetry.enable_host_metrics);
  telemetry.set("FilterDefault", config.telemetry.filter_default);
  telemetry.set("MetricsPrefix", config.telemetry.metrics_prefix);
  telemetry.object("PrometheusOpts").set("Expiration", config.telemetry.prometheus_retention_time);
  telemetry.set("RetryFailedConfiguration", config.telemetry.retry_failed_connection);
  telemetry.set("StatsdAddr", config.telemetry.statsd_address);
}

void show_servers(const agent_config& config, shown_object& to) {
  const auto& autopilot = config.autopilot;
  to.set("AutopilotCleanupDeadServers", autopilot.cleanup_dead_servers);
  to.set("AutopilotLastContactThreshold", autopilot.last_contact_threshold);
  to.set("AutopilotMaxTrailingLogs", autopilot.max_trailing_logs);
  to.set("AutopilotMinQuorum", autopilot.min_quorum);
  to.set("AutopilotServerStabilizationTime", autopilot.server_stabilization_time);
  to.set("RaftSnapshotInterval", config.raft.snapshots.interval_min);
  to.set("RaftSnapshotThreshold", config.raft.snapshots.threshold_entries);
  to.set("RaftTrailingLogs", config.raft.snapshots.trailing_entries);
}

}  // namespace

Struct debug_config(const agent_config& config, const std::string& id) {
  Struct out;
  shown_object to(out);
  to.set("NodeID", id);
  to.set("Version", std::string(messages::consul_version));
  for (const auto show : {show_node, show_gossip, show_network, show_grpc, show_dns,
                          show_checks_and_limits, show_servers})
    show(config, to);
  return out;
}

}  // namespace troupe::agent
