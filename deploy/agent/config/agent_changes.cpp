#include "deploy/agent/config/agent_changes.hpp"

#include <algorithm>
#include <variant>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/util/message_differencer.h>

#include "deploy/agent/config/setting_loader.hpp"
#include "deploy/agent/config/setting_table.hpp"

namespace troupe::agent {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::util::MessageDifferencer;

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

}  // namespace

std::vector<std::string> changes_for_a_restart(const messages::Config& running,
                                               const messages::Config& wanted) {
  std::vector<std::string> keys;
  for (const auto& row : setting_table()) {
    const auto [block, field] = row.place_in(running);
    const bool is_applied = row.rules.reload() && !adds_certificate(*block, *field);
    if (row.rules.effect() != messages::Setting::NO_EFFECT && !is_applied &&
        !is_same(*block, *row.place_in(wanted).first, *field))
      keys.push_back(row.key.substr(0, row.key.find('[')));
  }
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

std::vector<std::string> restart_required(const agent_config& started, const agent_config& wanted) {
  auto keys = changes_for_a_restart(started.source, wanted.source);
  const auto add = [&keys](const std::string& key) {
    if (std::ranges::count(keys, key) == 0)
      keys.push_back(key);
  };
  if (wanted.source.ports().has_grpc() && wanted.ports.grpc > 0 && started.ports.grpc <= 0)
    add("ports.grpc");
  if (wanted.source.ports().has_grpc_tls() && wanted.ports.grpc_tls > 0 &&
      started.ports.grpc_tls <= 0)
    add("ports.grpc_tls");
  return keys;
}

agent_config after_reload(agent_config started, const agent_config& wanted) {
  agent_settings source = wanted;
  const auto from = setting_members(source);
  for (const auto& each : setting_members(started)) {
    if (setting_named(each.first).rules.reload())
      std::visit([&]<class T>(T* to) { *to = *std::get<T*>(from.at(each.first)); }, each.second);
  }
  started.bootstrap_entries = wanted.bootstrap_entries;
  return started;
}

}  // namespace troupe::agent
