// Ports, whom a node joins, how it gossips, and what HTTP, DNS and other nodes may ask of it.
#include <algorithm>
#include <limits>
#include <utility>

#include "deploy/agent/config/agent_config_take.hpp"
#include "messages/catalog/locality.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/limits.hpp"

namespace troupe::agent {

using messages::Config;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

result<void> take_request_limits(const messages::RequestLimitsConfig& from, limit_options& to) {
  take(from.has_read_rate(), from.read_rate(), to.read_rate);
  take(from.has_write_rate(), from.write_rate(), to.write_rate);
  if (from.mode() == "permissive")
    to.mode = actors::limits_mode::permissive;
  else if (from.mode() == "enforcing")
    to.mode = actors::limits_mode::enforcing;
  else if (!from.mode().empty() && from.mode() != "disabled")
    return failure{errc::bad_request, "limits.request_limits.mode: \"" + from.mode() +
                                          "\" is not one of disabled, permissive, enforcing"};
  return {};
}

// A count or a number of seconds that cannot be negative.
result<void> take_count(const char* key, bool given, std::int64_t from, std::uint32_t& to) {
  if (!given)
    return {};
  if (from < 0 || from > std::numeric_limits<std::int32_t>::max())
    return failure{errc::bad_request, std::string("dns_config.") + key + " cannot be " +
                                          std::to_string(from) +
                                          ". Must be greater than or equal to zero"};
  to = static_cast<std::uint32_t>(from);
  return {};
}

result<void> take_service_ttls(const messages::DnsConfig& from, dns_options& to) {
  for (const auto& [name, text] : from.service_ttl()) {
    const auto ttl = messages::parse_go_duration(text);
    if (!ttl)
      return failure{errc::bad_request, "dns_config.service_ttl: invalid duration for \"" + name +
                                            "\": " + ttl.error().detail};
    to.service_ttl[name] = std::max<duration>(*ttl, 0s);
  }
  return {};
}

}  // namespace

void take_ports(const Config& config, agent_config& out) {
  const auto& from = config.ports();
  auto& to = out.ports;
  to.grpc_tls = out.server ? 8503 : -1;
  take(from.has_dns(), from.dns(), to.dns);
  take(from.has_dns_tls(), from.dns_tls(), to.dns_tls);
  take(from.has_http(), from.http(), to.http);
  take(from.has_https(), from.https(), to.https);
  take(from.has_grpc(), from.grpc(), to.grpc);
  take(from.has_grpc_tls(), from.grpc_tls(), to.grpc_tls);
  take(from.has_server(), from.server(), to.server);
  take(from.has_serf_lan(), from.serf_lan(), to.serf_lan);
  take(from.has_serf_wan(), from.serf_wan(), to.serf_wan);
  // Port 0 disables a listener. A Unix socket needs no port.
  const bool has_unix_socket =
      (config.addresses().http() + config.client_addr()).find("unix://") != std::string::npos;
  if (to.dns == 0)
    to.dns = -1;
  if (to.http == 0 && !has_unix_socket)
    to.http = -1;
}

void take_joining(const Config& from, agent_config& to) {
  auto& lan = to.retry_join.addresses;
  lan.assign(from.start_join().begin(), from.start_join().end());
  lan.insert(lan.end(), from.retry_join().begin(), from.retry_join().end());
  take_time(from.has_retry_interval(), from.retry_interval(), to.retry_join.interval);
  take(from.has_retry_max(), from.retry_max(), to.retry_join.attempts_max);
  auto& wan = to.retry_join_wan.addresses;
  wan.assign(from.start_join_wan().begin(), from.start_join_wan().end());
  wan.insert(wan.end(), from.retry_join_wan().begin(), from.retry_join_wan().end());
  take_time(from.has_retry_interval_wan(), from.retry_interval_wan(), to.retry_join_wan.interval);
  take(from.has_retry_max_wan(), from.retry_max_wan(), to.retry_join_wan.attempts_max);
  take(from.has_rejoin_after_leave(), from.rejoin_after_leave(), to.rejoin_after_leave);
  to.leave_on_terminate = from.has_leave_on_terminate() ? from.leave_on_terminate() : !to.server;
  to.skip_leave_on_interrupt =
      from.has_skip_leave_on_interrupt() ? from.skip_leave_on_interrupt() : to.server;
  take_time(from.has_reconnect_timeout(), from.reconnect_timeout(), to.reconnect_timeout);
  take_time(from.has_reconnect_timeout_wan(), from.reconnect_timeout_wan(),
            to.reconnect_timeout_wan);
  take_time(from.has_advertise_reconnect_timeout(), from.advertise_reconnect_timeout(),
            to.advertise_reconnect_timeout);
}

void take_encryption(const Config& from, agent_config& to) {
  take(from.has_encrypt(), from.encrypt(), to.encryption.key);
  take(from.has_encrypt_verify_incoming(), from.encrypt_verify_incoming(),
       to.encryption.verify_incoming);
  take(from.has_encrypt_verify_outgoing(), from.encrypt_verify_outgoing(),
       to.encryption.verify_outgoing);
  to.encryption.keeps_keyring = !to.dev && !from.disable_keyring_file();
  to.coordinates_enabled = !from.disable_coordinates();
  to.translate_wan_addrs = from.translate_wan_addrs();
}

void take_gossip(const messages::GossipConfig& from, gossip_options& to) {
  take(from.has_gossip_nodes(), from.gossip_nodes(), to.gossip_nodes);
  take_time(from.has_gossip_interval(), from.gossip_interval(), to.gossip_interval);
  take_time(from.has_probe_interval(), from.probe_interval(), to.probe_interval);
  take_time(from.has_probe_timeout(), from.probe_timeout(), to.probe_timeout);
  take(from.has_retransmit_mult(), from.retransmit_mult(), to.retransmit_multiplier);
  take(from.has_suspicion_mult(), from.suspicion_mult(), to.suspicion_multiplier);
}

result<void> take_exclusion(const Config& from, agent_config& to) {
  to.exclude_unresponsive_nodes = from.exclude_unresponsive_nodes();
  take_time(from.has_exclusion_probe_interval(), from.exclusion_probe_interval(),
            to.exclusion.probe_interval);
  take_time(from.has_exclusion_timeout(), from.exclusion_timeout(), to.exclusion.timeout);
  return messages::check_exclusion_timing(to.exclusion);
}

void limit_probe_timeouts(agent_config& config) {
  for (const auto& [name, gossip] :
       {std::pair("gossip_lan", &config.gossip_lan), std::pair("gossip_wan", &config.gossip_wan)}) {
    if (gossip->probe_timeout <= gossip->probe_interval)
      continue;
    gossip->probe_timeout = gossip->probe_interval;
    config.warnings.push_back(std::string(name) +
                              ".probe_timeout: exceeds probe_interval; using probe_interval");
  }
}

void take_http(const Config& config, agent_config& out) {
  const auto& from = config.http_config();
  auto& to = out.http;
  to.block_endpoints = {from.block_endpoints().begin(), from.block_endpoints().end()};
  to.response_headers = {from.response_headers().begin(), from.response_headers().end()};
  take(from.has_use_cache(), from.use_cache(), to.use_cache);
  if (from.max_header_bytes() > 0)
    to.header_bytes_max = static_cast<std::uint64_t>(from.max_header_bytes());
  take_time(from.read_timeout() > 0, from.read_timeout(), to.read_timeout);
  take_time(from.write_timeout() > 0, from.write_timeout(), to.write_timeout);
  take_time(from.read_header_timeout() > 0, from.read_header_timeout(), to.read_header_timeout);
  take_time(from.idle_timeout() > 0, from.idle_timeout(), to.idle_timeout);
  const auto& sockets = config.unix_sockets();
  out.unix_sockets = {sockets.user(), sockets.group(), sockets.mode()};
}

result<void> take_limits(const Config& config, agent_config& out) {
  const auto& from = config.limits();
  auto& to = out.limits;
  const std::pair<const char*, std::int64_t> counts[] = {
      {"kv_max_value_size", from.kv_max_value_size()}, {"txn_max_req_len", from.txn_max_req_len()}};
  for (const auto& [name, count] : counts) {
    if (count < 0)
      return failure{errc::bad_request, "limits." + std::string(name) + " cannot be " +
                                            std::to_string(count) +
                                            ". Must be greater than or equal to zero"};
  }
  take(from.has_http_max_conns_per_client(), from.http_max_conns_per_client(),
       to.connections_per_client_max);
  take(from.has_kv_max_value_size(), from.kv_max_value_size(), to.kv_value_bytes_max);
  take(from.has_txn_max_req_len(), from.txn_max_req_len(), to.txn_request_bytes_max);
  if (std::max(to.kv_value_bytes_max, to.txn_request_bytes_max) >
      messages::limits::log_entry_bytes_max)
    out.warnings.emplace_back(
        "limits: writes larger than 4 MiB are rejected regardless of kv_max_value_size and "
        "txn_max_req_len");
  take_time(from.rpc_handshake_timeout() > 0, from.rpc_handshake_timeout(), to.handshake_timeout);
  take_time(from.rpc_client_timeout() > 0, from.rpc_client_timeout(), to.request_timeout);
  take(from.has_rpc_max_conns_per_client(), from.rpc_max_conns_per_client(),
       to.connections_per_node_max);
  take(from.rpc_rate() > 0, from.rpc_rate(), to.calls_rate);
  take(from.has_rpc_max_burst(), from.rpc_max_burst(), to.calls_burst);
  return take_request_limits(from.request_limits(), to);
}

result<void> take_dns(const Config& config, agent_config& out) {
  const auto& from = config.dns_config();
  auto& to = out.dns;
  out.recursors = {config.recursors().begin(), config.recursors().end()};
  take_time(from.has_node_ttl(), from.node_ttl(), to.node_ttl);
  take(from.has_allow_stale(), from.allow_stale(), to.allow_stale);
  take_time(from.has_max_stale(), from.max_stale(), to.max_stale);
  take(from.has_only_passing(), from.only_passing(), to.only_passing);
  to.prioritize_by_locality = from.prioritize_by_locality();
  if (to.prioritize_by_locality && !messages::is_located(out.locality))
    return messages::failure{
        messages::errc::bad_request,
        "dns_config.prioritize_by_locality needs locality.zone or locality.region"};
  take(from.has_use_cache(), from.use_cache(), to.use_cache);
  take_time(from.has_cache_max_age(), from.cache_max_age(), to.cache_max_age);
  take(from.has_enable_truncate(), from.enable_truncate(), to.enable_truncate);
  take(from.has_disable_compression(), from.disable_compression(), to.disable_compression);
  take(from.has_enable_additional_node_meta_txt(), from.enable_additional_node_meta_txt(),
       to.enable_additional_node_meta_txt);
  take_time(from.has_recursor_timeout(), from.recursor_timeout(), to.recursor_timeout);
  if (const auto& how = from.recursor_strategy(); !how.empty() && how != "sequential") {
    if (how != "random")
      return failure{errc::bad_request,
                     "dns_config.recursor_strategy: unknown strategy: \"" + how + "\""};
    to.random_recursors = true;
  }
  std::uint32_t udp_answers = static_cast<std::uint32_t>(to.udp_answer_limit);
  std::uint32_t records = 0;
  const auto& soa = from.soa();
  struct count {
    const char* key;
    bool given;
    std::int64_t from;
    std::uint32_t& to;
  };
  const count counts[] = {
      {"udp_answer_limit", from.has_udp_answer_limit(), from.udp_answer_limit(), udp_answers},
      {"a_record_limit", from.has_a_record_limit(), from.a_record_limit(), records},
      {"soa.refresh", soa.has_refresh(), soa.refresh(), to.soa_refresh_s},
      {"soa.retry", soa.has_retry(), soa.retry(), to.soa_retry_s},
      {"soa.expire", soa.has_expire(), soa.expire(), to.soa_expire_s},
      {"soa.min_ttl", soa.has_min_ttl(), soa.min_ttl(), to.soa_min_ttl_s}};
  for (const auto& each : counts) {
    if (auto done = take_count(each.key, each.given, each.from, each.to); !done)
      return done;
  }
  to.udp_answer_limit = static_cast<int>(udp_answers);
  to.a_record_limit = static_cast<int>(records);
  return take_service_ttls(from, to);
}

}  // namespace troupe::agent
