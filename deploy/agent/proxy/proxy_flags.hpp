// The command line of `troupe connect proxy`.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "actors/mesh/mesh_proxy/socket_address.hpp"
#include "gateway/cli/commands/mesh_commands.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/go_compat/go_flags.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

struct proxy_flags {
  void declare(messages::go_flags& flags);

  std::string proxy_id;
  std::string sidecar_for;
  std::string service;
  std::vector<std::string> upstreams;
  std::string listen;
  std::string service_address;
  bool registers = false;
  std::string register_id;
  std::string gateway;
  std::string address;
  std::string wan_address;
  std::vector<std::string> bind_addresses;
  std::optional<std::string> deregister_after;
  std::string log_level = "info";
  bool log_json = false;
  std::string pprof_address;
  std::string pprof_timeout;
  std::string metrics_address;
  std::string access_log;
  bool is_transparent = false;
  std::chrono::nanoseconds drain_timeout = std::chrono::seconds(5);
};

// Which proxy to be. Exactly one of the three is set, or none for a gateway that is looked up.
struct proxy_subject {
  std::string proxy_id;
  std::string sidecar_for;
  std::optional<messages::NodeService> described;
  std::optional<std::string> gateway_name;  // of a mesh gateway; empty: any
  bool is_transparent = false;
};

struct proxy_plan {
  proxy_subject subject;
  bool registers = false;
  std::string gateway_registration;  // JSON; empty: none
  std::optional<actors::mesh_proxy::socket_address> metrics_address;
  std::string access_log;

  std::chrono::milliseconds drain_timeout{0};
  std::vector<std::string> warnings;
};

// Reads CONNECT_PROXY_ID and CONNECT_SIDECAR_FOR where no flag names the proxy.
messages::result<proxy_plan> plan_proxy(const proxy_flags& given,
                                        const gateway::cli::host_network& host);

}  // namespace troupe::agent
