// Finds the agent's gRPC listener for Envoy and tries it, because Envoy reports every mistake in
// the address or in TLS as the same connection failure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/commands/envoy_flags.hpp"
#include "gateway/xds/bootstrap/bootstrap.hpp"

namespace troupe::gateway::cli {

struct grpc_target {
  std::string url;  // for messages
  xds::bootstrap_address address;
  std::optional<xds::bootstrap_agent_tls> tls;
  std::vector<std::string> warnings;
};

messages::result<grpc_target> find_grpc_listener(const api_client& client, const envoy_flags& given,
                                                 const api_options& options);

// Fails with errc::unavailable if nothing accepts the connection or responds in time, which may be
// different where Envoy runs, and with errc::bad_request if the listener is not what `target` says.
messages::result<void> try_grpc_listener(const grpc_target& target);

// "host:port" with the host resolved, to IPv4 if possible: a bootstrap takes only IP addresses.
messages::result<xds::bootstrap_address> resolve_address(const std::string& text);

// The certificates of a file and a directory, either of which may be empty, as PEM.
messages::result<std::string> read_authorities(const std::string& file, const std::string& path);

}  // namespace troupe::gateway::cli
