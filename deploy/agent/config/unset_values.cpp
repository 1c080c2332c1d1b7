#include "deploy/agent/config/unset_values.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "messages/json/json_options.pb.h"

namespace troupe::agent {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// When empty, zero or negative. So is everything in gossip_lan and gossip_wan.
constexpr auto default_if_unset = std::to_array<std::string_view>({
    "node_name",
    "primary_datacenter",
    "domain",
    "retry_interval",
    "retry_interval_wan",
    "retry_max",
    "retry_max_wan",
    "reconnect_timeout",
    "reconnect_timeout_wan",
    "default_query_time",
    "max_query_time",
    "raft_snapshot_interval",
    "dns_config.recursor_timeout",
    "limits.rpc_max_burst",
});

// Zero is "no limit".
constexpr auto zero_if_negative = std::to_array<std::string_view>(
    {"limits.http_max_conns_per_client", "limits.rpc_max_conns_per_client"});

// -1, 0 or 1. An empty string is zero, and what is neither a string nor an integer is 1.
int sign_of(const Message& block, const FieldDescriptor& field) {
  const auto& reflection = *block.GetReflection();
  const auto sign = [](std::int64_t number) { return number < 0 ? -1 : number > 0 ? 1 : 0; };
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return reflection.GetString(block, &field).empty() ? 0 : 1;
    case FieldDescriptor::CPPTYPE_INT32:
      return sign(reflection.GetInt32(block, &field));
    case FieldDescriptor::CPPTYPE_INT64:
      return sign(reflection.GetInt64(block, &field));
    default:
      return 1;
  }
}

void clear_if_unset(Message& block, const FieldDescriptor& field, const std::string& key,
                    std::vector<std::string>& warnings) {
  const auto is_in = [&](const auto& keys) { return std::ranges::find(keys, key) != keys.end(); };
  const int sign = sign_of(block, field);
  const bool is_gossip = key.starts_with("gossip_");
  const bool is_duration = field.options().GetExtension(messages::notation) == messages::DURATION;
  if (sign <= 0 && (is_gossip || is_in(default_if_unset))) {
    block.GetReflection()->ClearField(&block, &field);
    // Consul takes these literally, and may then stop probing or gossiping.
    if (is_gossip || (is_duration && sign < 0))
      warnings.push_back(key + ": must be greater than zero; using the default");
  } else if (sign < 0 && (is_duration || is_in(zero_if_negative))) {
    block.GetReflection()->SetInt64(&block, &field, 0);
    if (is_duration)
      warnings.push_back(key + ": cannot be negative; treated as 0s");
  }
}

void clear_unset_in(Message& block, const std::string& path, std::vector<std::string>& warnings) {
  std::vector<const FieldDescriptor*> given;
  block.GetReflection()->ListFields(block, &given);
  for (const auto* field : given) {
    const auto key = path + field->name();
    // Zero would silently turn these safeguards off, so a negative value stays an error.
    if (field->is_repeated() || key == "snapshots" || key == "state_check_interval" ||
        key == "connect.hosted_sidecars_timeout")
      continue;
    if (field->message_type() == nullptr)
      clear_if_unset(block, *field, key, warnings);
    else if (field->message_type()->file() == messages::Config::descriptor()->file())
      clear_unset_in(*block.GetReflection()->MutableMessage(&block, field), key + ".", warnings);
  }
}

}  // namespace

void clear_unset_values(messages::Config& config, std::vector<std::string>& warnings) {
  clear_unset_in(config, "", warnings);
}

}  // namespace troupe::agent
