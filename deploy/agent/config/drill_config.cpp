#include "deploy/agent/config/drill_config.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

namespace troupe::agent {

messages::Config drill_config(const messages::Config& production, const agent_flags& flags) {
  constexpr std::string_view kept[] = {"datacenter",
                                       "domain",
                                       "alt_domain",
                                       "dns_config",
                                       "limits",
                                       "log_level",
                                       "log_json",
                                       "bootstrap_snapshot",
                                       "default_intention_policy",
                                       "http_config"};
  // Not the usual ones, which local applications would use while their own agent is down.
  constexpr int http_port = 18500;
  constexpr int dns_port = 18600;

  auto config = production;
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  messages::Config::GetReflection()->ListFields(config, &fields);
  for (const auto* field : fields) {
    if (!field->name().starts_with("acl") && std::ranges::count(kept, field->name()) == 0)
      messages::Config::GetReflection()->ClearField(&config, field);
  }
  if (!config.acl_datacenter().empty() && !config.acl().has_enabled())
    config.mutable_acl()->set_enabled(true);
  config.clear_acl_datacenter();
  config.set_server(true);
  config.set_bootstrap(true);
  config.set_node_name("troupe-drill");
  config.set_bind_addr("127.0.0.1");
  config.mutable_bootstrap_snapshot()->set_path(flags.drill);
  config.mutable_ui_config()->set_enabled(true);
  config.mutable_peering()->set_enabled(false);
  const auto& given = flags.given.ports();
  auto& ports = *config.mutable_ports();
  ports.set_http(given.has_http() ? given.http() : http_port);
  ports.set_dns(given.has_dns() ? given.dns() : dns_port);
  ports.set_serf_wan(-1);
  ports.set_grpc(-1);
  ports.set_grpc_tls(-1);
  return config;
}

}  // namespace troupe::agent
