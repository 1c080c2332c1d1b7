#include "deploy/agent/config/agent_changes.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/util/message_differencer.h>

#include "deploy/agent/config/agent_effects.hpp"

namespace troupe::agent {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::util::MessageDifferencer;

// What a reload applies.
constexpr std::array<std::string_view, 32> reloadable{"log_level",
                                                      "node_meta",
                                                      "dns_config",
                                                      "recursors",
                                                      "discard_check_output",
                                                      "exclude_unresponsive_nodes",
                                                      "exclusion_probe_interval",
                                                      "exclusion_timeout",
                                                      "config_entries.bootstrap",
                                                      "acl.tokens.default",
                                                      "acl.tokens.agent",
                                                      "acl.tokens.agent_recovery",
                                                      "acl.tokens.replication",
                                                      "acl.tokens.dns",
                                                      "acl.tokens.config_file_service_registration",
                                                      "acl_token",
                                                      "acl_agent_token",
                                                      "acl_agent_master_token",
                                                      "acl_replication_token",
                                                      "service",
                                                      "services",
                                                      "check",
                                                      "checks",
                                                      "watches",
                                                      "raft_snapshot_threshold",
                                                      "raft_snapshot_interval",
                                                      "raft_trailing_logs",
                                                      "limits.http_max_conns_per_client",
                                                      "limits.rpc_rate",
                                                      "limits.rpc_max_burst",
                                                      "limits.request_limits",
                                                      "telemetry.prefix_filter"};

bool is_block(const FieldDescriptor& field) {
  return !field.is_repeated() && field.message_type() != nullptr &&
         field.message_type()->file() == messages::Config::descriptor()->file();
}

bool is_reloadable_tls(const std::string& key) {
  const auto name = key.starts_with("tls.") ? key.substr(key.rfind('.') + 1) : key;
  return name == "cert_file" || name == "key_file" || name == "ca_file" || name == "ca_path" ||
         name == "tls_min_version" || name == "tls_cipher_suites" ||
         key == "tls.https.verify_incoming" || key == "tls.dns.verify_incoming" ||
         key == "tls.grpc.verify_incoming" || key == "verify_incoming_https";
}

// A reload replaces what TLS already uses. It cannot turn TLS on.
bool adds_certificate(const Message& running, const FieldDescriptor& field) {
  return (field.name() == "cert_file" || field.name() == "key_file") &&
         !running.GetReflection()->HasField(running, &field);
}

bool is_same(const Message& running, const Message& wanted, const FieldDescriptor& field) {
  // CompareWithFields() takes an unset key for false or 0, which need not be its default.
  const auto& reflection = *running.GetReflection();
  if (!field.is_repeated() &&
      reflection.HasField(running, &field) != reflection.HasField(wanted, &field))
    return false;
  MessageDifferencer compare;
  return compare.CompareWithFields(running, wanted, {&field}, {&field});
}

void collect(const Message& running, const Message& wanted, const std::string& path,
             std::vector<std::string>& out) {
  const auto& kind = *running.GetDescriptor();
  for (int i = 0; i < kind.field_count(); ++i) {
    const auto& field = *kind.field(i);
    const auto key = path + field.name();
    if (effect_of(field, key, messages::USED) == messages::NO_EFFECT ||
        is_same(running, wanted, field) ||
        (is_reloadable(key) && !adds_certificate(running, field)))
      continue;
    if (is_block(field))
      collect(running.GetReflection()->GetMessage(running, &field),
              wanted.GetReflection()->GetMessage(wanted, &field), key + ".", out);
    else
      out.push_back(key);
  }
}

}  // namespace

bool is_reloadable(const std::string& key) {
  return is_reloadable_tls(key) || std::ranges::any_of(reloadable, [&](std::string_view each) {
           return key.starts_with(each) &&
                  (key.size() == each.size() || key[each.size()] == '.' || key[each.size()] == '[');
         });
}

std::vector<std::string> changes_for_a_restart(const messages::Config& running,
                                               const messages::Config& wanted) {
  std::vector<std::string> keys;
  collect(running, wanted, "", keys);
  return keys;
}

std::vector<std::string> restart_required(const agent_config& started, const agent_config& wanted) {
  auto keys = changes_for_a_restart(started.source, wanted.source);
  const auto add = [&keys](const std::string& key) {
    if (std::ranges::count(keys, key) == 0)
      keys.push_back(key);
  };
  if (!wanted.grpc.port_is_default && wanted.ports.grpc > 0 && started.ports.grpc <= 0)
    add("ports.grpc");
  if (!wanted.grpc.tls_port_is_default && wanted.ports.grpc_tls > 0 && started.ports.grpc_tls <= 0)
    add("ports.grpc_tls");
  return keys;
}

agent_config after_reload(agent_config started, const agent_config& wanted) {
  started.node_meta = wanted.node_meta;
  started.dns = wanted.dns;
  started.recursors = wanted.recursors;
  started.bootstrap_entries = wanted.bootstrap_entries;
  started.checks.discard_output = wanted.checks.discard_output;
  started.exclude_unresponsive_nodes = wanted.exclude_unresponsive_nodes;
  started.exclusion = wanted.exclusion;
  started.log.level = wanted.log.level;
  started.limits.connections_per_client_max = wanted.limits.connections_per_client_max;
  started.raft.snapshots = wanted.raft.snapshots;
  return started;
}

}  // namespace troupe::agent
