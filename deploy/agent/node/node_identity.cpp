#include "deploy/agent/node/node_identity.hpp"

#include <array>

#include <fmt/format.h>
#include <openssl/rand.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "actors/cluster/servers/server_list.hpp"
#include "deploy/agent/config/agent_config_peering.hpp"
#include "deploy/agent/config/debug_config.hpp"
#include "deploy/agent/node/seen_state_files.hpp"
#include "gateway/grpc/envoy_versions.hpp"
#include "messages/catalog/locality.hpp"
#include "messages/cluster/consul_member.hpp"
#include "messages/cluster/feature_level.hpp"
#include "messages/ensure.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/text/uuid.hpp"
#include "messages/version.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace {

constexpr const char* node_id_file = "node-id";

messages::result<std::string> read_node_id(const std::filesystem::path& data_dir) {
  auto id = storage::read_if_present(data_dir / node_id_file);
  if (id) {
    id->erase(id->find_last_not_of(" \t\r\n") + 1);
    id->erase(0, id->find_first_not_of(" \t\r\n"));
  }
  return id;
}

void describe_program(const agent_config& config, messages::AgentSelf& self) {
  auto& stats = *self.mutable_stats();
  auto& build = *stats["build"].mutable_values();
  build["version"] = messages::consul_version;
  build["revision"] = fmt::format("troupe-{}", messages::troupe_version);
  build["prerelease"] = "";
  build["version_metadata"] = "";
  auto& consul = *stats["consul"].mutable_values();
  consul["acl"] = config.acl.enabled ? "enabled" : "disabled";
  consul["bootstrap"] = config.bootstrap ? "true" : "false";
  consul["known_datacenters"] = "1";
  consul["server"] = config.server ? "true" : "false";
  auto& runtime = *stats["runtime"].mutable_values();
  utsname machine{};
  uname(&machine);
  runtime["arch"] = machine.machine;
  runtime["os"] = "linux";
  runtime["cpu_count"] = std::to_string(sysconf(_SC_NPROCESSORS_ONLN));
  runtime["version"] = fmt::format("g++ {}.{}", __GNUC__, __GNUC_MINOR__);
}

// Nomad chooses its Envoy image and finds the gRPC port here.
void describe_xds(const ports_block& ports, google::protobuf::Struct& xds) {
  auto& fields = *xds.mutable_fields();
  auto& proxies = *fields["SupportedProxies"].mutable_struct_value()->mutable_fields();
  for (const auto version : gateway::grpc::envoy_versions)
    proxies["envoy"].mutable_list_value()->add_values()->set_string_value(std::string(version));
  fields["Port"].set_number_value(ports.grpc_tls > 0 ? ports.grpc_tls : ports.grpc);
  auto& both = *fields["Ports"].mutable_struct_value()->mutable_fields();
  both["Plaintext"].set_number_value(ports.grpc);
  both["TLS"].set_number_value(ports.grpc_tls);
}

}  // namespace

std::string random_uuid() {
  std::array<unsigned char, 16> bytes{};
  messages::ensure(RAND_bytes(bytes.data(), bytes.size()) == 1);
  bytes[6] = static_cast<unsigned char>((bytes[6] & 0x0f) | 0x40);
  bytes[8] = static_cast<unsigned char>((bytes[8] & 0x3f) | 0x80);
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); ++i)
    text += fmt::format("{}{:02x}", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "", bytes[i]);
  return text;
}

messages::result<std::string> known_node_id(const agent_config& config,
                                            const std::filesystem::path& data_dir) {
  if (!config.node_id.empty())
    return config.node_id;
  auto id = read_node_id(data_dir);
  if (!id || id->empty() || messages::is_uuid(*id))
    return id;
  return messages::failure{
      messages::errc::corrupt,
      fmt::format("{} does not contain a valid node ID: {}. Write the ID that `troupe catalog "
                  "nodes -detailed` shows into it, or delete it to join with a new one",
                  (data_dir / node_id_file).string(), messages::go_quote(*id))};
}

messages::result<std::string> node_id(const agent_config& config,
                                      const std::filesystem::path& data_dir) {
  auto known = known_node_id(config, data_dir);
  if (!known)
    return known;
  const std::string id = known->empty() ? random_uuid() : *known;
  if (const auto stored = read_node_id(data_dir); !stored || *stored != id) {
    // First, since the files of 0.13.0 do not name their node.
    if (auto removed = remove_seen_state(data_dir); !removed)
      return removed.error();
    if (auto written = storage::write_durably(data_dir / node_id_file, id); !written)
      return written.error();
  }
  return id;
}

messages::Node catalog_node(const agent_config& config, const std::string& id) {
  messages::Node node;
  node.set_id(id);
  node.set_node(config.node_name);
  node.set_address(config.advertise_addr);
  node.set_datacenter(config.datacenter);
  if (messages::is_located(config.node_locality()))
    *node.mutable_locality() = config.node_locality();
  node.mutable_tagged_addresses()->insert(config.tagged_addresses.begin(),
                                          config.tagged_addresses.end());
  for (const auto& [key, value] : config.node_meta)
    (*node.mutable_meta())[key] = value;
  (*node.mutable_meta())["consul-network-segment"] = "";
  (*node.mutable_meta())["consul-version"] = messages::consul_version;
  return node;
}

bool may_yield(const agent_config& config) {
  return config.dev && config.server && config.source.bootstrap_snapshot().path().empty();
}

messages::Member lan_member(const agent_config& config, const std::string& id) {
  messages::Member member;
  member.set_name(config.node_name);
  member.set_addr(config.advertise_addr);
  member.set_port(config.ports.serf_lan);
  member.set_status(1);
  auto& tags = *member.mutable_tags();
  tags["acls"] = config.acl.enabled ? "1" : "0";
  tags["build"] = fmt::format("{}:", messages::consul_version);
  tags["dc"] = config.datacenter;
  tags["ft_fs"] = "1";
  tags["ft_si"] = "1";
  tags["id"] = id;
  tags["role"] = config.server ? "consul" : "node";
  tags["segment"] = "";
  tags[messages::troupe_version_tag] = messages::troupe_version;
  tags["vsn"] = "2";
  tags["vsn_max"] = "3";
  tags["vsn_min"] = "2";
  if (config.server) {
    tags["port"] = std::to_string(config.ports.server);
    tags["raft_vsn"] = "3";
    tags[messages::feature_level_tag] = std::to_string(messages::log_vocabulary);
    if (config.resolved_tls.internal.names_ca_files())
      tags["use_tls"] = "1";
    if (config.ports.serf_wan > 0)
      tags["wan_join_port"] = std::to_string(config.ports.serf_wan);
    if (config.ports.grpc > 0)
      tags["grpc_port"] = std::to_string(config.ports.grpc);
    if (config.ports.grpc_tls > 0)
      tags["grpc_tls_port"] = std::to_string(config.ports.grpc_tls);
    if (config.serve_consul)
      tags[messages::serves_consul_tag] = "1";
    if (config.read_replica) {
      tags["read_replica"] = "1";
      tags["nonvoter"] = "1";
    }
  } else if (config.advertise_reconnect_timeout.count() > 0) {
    tags["rc_tm"] = messages::to_go_duration(config.advertise_reconnect_timeout);
  }
  if (config.bootstrap)
    tags["bootstrap"] = "1";
  else if (config.bootstrap_expect > 0)
    tags["expect"] = std::to_string(config.bootstrap_expect);
  if (may_yield(config))
    tags[actors::servers::dev_tag] = "1";
  if (!config.snapshot_digest.empty())
    tags["snapshot"] = config.snapshot_digest;
  member.set_protocol_min(1);
  member.set_protocol_max(5);
  member.set_protocol_cur(2);
  member.set_delegate_min(2);
  member.set_delegate_max(5);
  member.set_delegate_cur(4);
  return member;
}

messages::Member wan_member(const agent_config& config, const std::string& id) {
  auto member = lan_member(config, id);
  member.set_name(fmt::format("{}.{}", config.node_name, config.datacenter));
  member.set_addr(config.advertise_addr_wan);
  member.set_port(config.ports.serf_wan);
  for (const char* lan_only :
       {"snapshot", "wan_join_port", messages::troupe_version_tag, actors::servers::dev_tag})
    member.mutable_tags()->erase(lan_only);
  if (config.dev)  // Consul's -dev elects itself without this setting
    member.mutable_tags()->erase("bootstrap");
  return member;
}

messages::AgentSelf self_description(const agent_config& config, const std::string& id) {
  messages::AgentSelf self;
  auto& summary = *self.mutable_config();
  summary.set_datacenter(config.datacenter);
  summary.set_primary_datacenter(config.primary_datacenter);
  summary.set_node_name(config.node_name);
  summary.set_node_id(id);
  summary.set_revision(fmt::format("troupe-{}", messages::troupe_version));
  summary.set_server(config.server);
  summary.set_version(std::string(messages::consul_version));
  const auto settings = debug_config(config, id);
  self.set_debug_config_compact(messages::to_json(settings));
  self.set_debug_config_pretty(messages::to_json(settings, true));
  *self.mutable_member() = lan_member(config, id);
  *self.mutable_meta() = catalog_node(config, id).meta();
  describe_program(config, self);
  auto served = config.ports;
  served.grpc_tls = grpc_tls_api_port(config);
  if (served.grpc > 0 || served.grpc_tls > 0)
    describe_xds(served, *self.mutable_xds());
  return self;
}

actors::metrics_naming metrics_naming(const telemetry_block& options,
                                      const std::vector<std::string>& prefix_filter) {
  actors::metrics_naming naming{.prefix = options.metrics_prefix,
                                .shows_others = options.filter_default};
  utsname names{};
  if (!options.disable_hostname && ::uname(&names) == 0)
    naming.host = names.nodename;
  for (const auto& rule : prefix_filter) {
    if (rule.starts_with('+'))
      naming.shown.push_back(rule.substr(1));
    else if (rule.starts_with('-'))
      naming.hidden.push_back(rule.substr(1));
  }
  return naming;
}

}  // namespace troupe::agent
