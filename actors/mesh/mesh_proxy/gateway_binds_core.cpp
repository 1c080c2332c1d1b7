#include "actors/mesh/mesh_proxy/gateway_binds_core.hpp"

#include <set>
#include <utility>

#include "actors/mesh/mesh_proxy/config_reader.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::string_view gateway_key_prefix = "envoy_gateway_";
constexpr std::string_view older_gateway_key_prefix = "envoy_mesh_gateway_";

std::string gateway_key(const config_reader& config, std::string_view suffix) {
  const auto key = std::string(gateway_key_prefix).append(suffix);
  return config.find(key) != nullptr ? key : std::string(older_gateway_key_prefix).append(suffix);
}

// HCL blocks arrive as lists of objects.
google::protobuf::Struct merged_blocks(const google::protobuf::Value& value) {
  auto merged = value.struct_value();
  for (const auto& block : value.list_value().values())
    merged.MergeFrom(block.struct_value());
  return merged;
}

}  // namespace

std::vector<socket_address> gateway_binds(const messages::NodeService& service,
                                          std::vector<std::string>& refusals) {
  config_reader config(service.proxy().config(), "Config.", refusals);
  std::set<std::pair<std::string, std::int64_t>> wanted;
  const auto add = [&](const std::string& name, const std::string& host, std::int64_t port) {
    if (port > 0 && port <= port_max)
      wanted.emplace(host, port);
    else
      refusals.push_back(
          fmt::format("the address {} needs a port from 1 to 65535", messages::go_quote(name)));
  };
  if (!config.flag(gateway_key(config, "no_default_bind")))
    add("default", service.address(), service.port());
  if (config.flag(gateway_key(config, "bind_tagged_addresses"))) {
    for (const auto& [name, tagged] : service.tagged_addresses()) {
      if (!name.starts_with("consul-virtual") && !tagged.address().empty())
        add(name, tagged.address(), tagged.port());
    }
  }
  const auto key = gateway_key(config, "bind_addresses");
  if (const auto* given = config.find(key)) {
    if (!given->has_struct_value() && !given->has_list_value())
      config.reject(key, "an object");
    const auto named = merged_blocks(*given);
    for (const auto& [name, value] : named.fields()) {
      const auto fields = merged_blocks(value);
      config_reader one(fields, fmt::format("Config.{}.{}.", key, messages::go_quote(name)),
                        refusals);
      // A misspelled key must not open it on all interfaces.
      const auto host = one.text("address");
      if (host.empty())
        one.reject("Address", "set; 0.0.0.0 stands for all interfaces");
      add(name, host, one.number("port", port_max).value_or(0));
    }
  }
  if (wanted.empty())
    refusals.emplace_back("the gateway has no address to listen on");
  std::vector<socket_address> all;
  all.reserve(wanted.size());
  for (const auto& [host, port] : wanted)
    all.push_back({.host = host, .port = static_cast<std::uint16_t>(port)});
  return all;
}

bool is_gateway_bind_key(std::string_view key) {
  for (const auto prefix : {gateway_key_prefix, older_gateway_key_prefix}) {
    if (key.starts_with(prefix)) {
      const auto suffix = key.substr(prefix.size());
      return suffix == "no_default_bind" || suffix == "bind_tagged_addresses" ||
             suffix == "bind_addresses";
    }
  }
  return false;
}

}  // namespace troupe::actors::mesh_proxy
