#include "deploy/agent/config/debug_config.hpp"

#include <algorithm>
#include <tuple>
#include <variant>

#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/config/effective_settings.hpp"
#include "messages/network/host_port.hpp"
#include "messages/version.hpp"

namespace troupe::agent {

namespace {

using google::protobuf::Struct;

struct debug_value_writer {
  void operator()(bool value) const { to.set_bool_value(value); }
  void operator()(std::int64_t value) const { to.set_number_value(static_cast<double>(value)); }
  void operator()(double value) const { to.set_number_value(value); }
  void operator()(const std::string& value) const { to.set_string_value(value); }
  void operator()(const std::vector<std::string>& values) const {
    auto& list = *to.mutable_list_value();
    for (const auto& each : values)
      list.add_values()->set_string_value(each);
  }
  void operator()(const std::map<std::string, std::string>& values) const {
    auto& fields = *to.mutable_struct_value()->mutable_fields();
    for (const auto& [name, each] : values)
      fields[name].set_string_value(each);
  }

  google::protobuf::Value& to;
};

// A list is appended to the one at `path`.
void show_at(Struct& to, const std::string& path, const setting_value& value) {
  const auto dot = path.find('.');
  auto& member = (*to.mutable_fields())[path.substr(0, dot)];
  if (dot == std::string::npos)
    std::visit(debug_value_writer{member}, value);
  else
    show_at(*member.mutable_struct_value(), path.substr(dot + 1), value);
}

setting_value as_consul_shows(const setting_row& row, const setting_value& value) {
  if (row.is_secret() || row.key.ends_with("key_file"))
    return "hidden";
  if (!row.key.ends_with("cipher_suites"))
    return value;
  auto names = std::get<std::string>(value);
  std::ranges::replace(names, ',', ' ');
  return words_of(names);
}

std::vector<std::string> listener_urls(const char* scheme, std::vector<std::string> addresses,
                                       int port) {
  std::erase_if(addresses,
                [port](const auto& each) { return port < (each.starts_with("unix://") ? 0 : 1); });
  for (auto& each : addresses) {
    if (!each.starts_with("unix://"))
      each = scheme + messages::host_port(each, std::to_string(port));
  }
  return addresses;
}

void show_listeners(const agent_config& config, Struct& to) {
  const auto& at = config.addresses;
  const auto& ports = config.ports;
  for (const auto& [name, addresses, port] :
       {std::tuple("DNSAddrs", at.dns, ports.dns), std::tuple("HTTPAddrs", at.http, ports.http),
        std::tuple("HTTPSAddrs", at.https, ports.https),
        std::tuple("GRPCAddrs", at.grpc, ports.grpc),
        std::tuple("GRPCTLSAddrs", at.grpc_tls, ports.grpc_tls)})
    show_at(to, name, listener_urls("tcp://", addresses, port));
  show_at(to, "DNSAddrs", listener_urls("udp://", at.dns, ports.dns));
  for (const auto& [name, address, port] :
       {std::tuple("RPCAdvertiseAddr", config.advertise_addr, ports.server),
        std::tuple("RPCBindAddr", config.bind_addr, ports.server),
        std::tuple("SerfAdvertiseAddrLAN", config.advertise_addr, ports.serf_lan),
        std::tuple("SerfAdvertiseAddrWAN", config.advertise_addr_wan, ports.serf_wan),
        std::tuple("SerfBindAddrLAN", config.serf_lan, ports.serf_lan),
        std::tuple("SerfBindAddrWAN", config.serf_wan, ports.serf_wan)})
    show_at(to, name, port > 0 ? listener_urls("tcp://", {address}, port).front() : "");
}

void show_metric_prefixes(const agent_config& config, Struct& to) {
  for (const auto& [name, sign] :
       {std::pair("Telemetry.AllowedPrefixes", '+'), std::pair("Telemetry.BlockedPrefixes", '-')}) {
    std::vector<std::string> prefixes;
    for (const auto& rule : config.telemetry.prefix_filter) {
      if (rule.starts_with(sign))
        prefixes.push_back(rule.substr(1));
    }
    show_at(to, name, prefixes);
  }
}

}  // namespace

Struct debug_config(const agent_config& config, const std::string& id) {
  Struct out;
  const auto values = effective_settings(config);
  for (const auto& row : setting_table()) {
    if (!row.rules.debug().empty() && values.contains(row.key))
      show_at(out, row.rules.debug(), as_consul_shows(row, values.at(row.key)));
  }
  show_at(out, "DevMode", config.dev);
  show_at(out, "NodeID", id);
  show_at(out, "Version", std::string(messages::consul_version));
  show_listeners(config, out);
  show_metric_prefixes(config, out);
  return out;
}

}  // namespace troupe::agent
