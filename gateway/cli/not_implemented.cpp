#include "gateway/cli/not_implemented.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr std::string_view enterprise_only = "It is a Consul Enterprise feature.";

constexpr missing_command missing_command_rows[] = {
    {"acl translate-rules", "Legacy ACL rules are not supported."},
    {"connect expose",
     "Write the ingress-gateway config entry with `$0 config write`, and allow the traffic with "
     "`$0 intention create`."},
    {"connect redirect-traffic",
     "Transparent proxying is not supported. Declare explicit upstreams."},
    {"license", enterprise_only},
    {"namespace", enterprise_only},
    {"operator area", enterprise_only},
    {"operator audit", enterprise_only},
    {"partition", enterprise_only},
    {"peering",
     "Cluster peering is not supported. Connect datacenters with WAN federation: `$0 secure "
     "federate` or `$0 join -wan`."},
    {"resource", "The v2 resource API is not supported."},
    {"services imported-services", "Cluster peering is not supported."},
    {"troubleshoot",
     "To diagnose a mesh connection, use `$0 intention why` and the proxy's access log."},
};

}  // namespace

std::span<const missing_command> missing_commands() {
  return missing_command_rows;
}

const missing_command* find_missing_command(const std::vector<std::string>& words) {
  std::string typed;
  for (const auto& word : words)
    typed += word + ' ';
  for (const auto& each : missing_command_rows) {
    if (typed.starts_with(std::string(each.name) + ' '))
      return &each;
  }
  return nullptr;
}

}  // namespace troupe::gateway::cli
