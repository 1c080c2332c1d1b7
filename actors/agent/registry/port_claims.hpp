// The TCP ports that a local service listens on or forwards to, and when two such claims conflict.
// Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "actors/agent/registry/sync_credential.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::actors {

enum class port_use : std::uint8_t {
  listener,  // of a proxy, or of the agent
  service,   // as registered: the application may listen on further addresses
  task,      // a service of Nomad, whose loopback address may be its own
  target,    // where a sidecar forwards inbound connections
};

struct port_claim {
  port_use use = port_use::listener;
  std::string host;  // as written; empty: all interfaces
  int port = 0;
  bool is_local = true;  // may be in the agent's network namespace
  bool is_upstream = false;

  bool operator==(const port_claim&) const = default;
};

struct port_claimant {
  std::vector<port_claim> claims;
  std::string identity = {};  // the service that it is, or that it is a sidecar of
  bool is_hosted = false;
  bool is_from_file = false;
  sync_credential credential = {};

  bool operator==(const port_claimant&) const = default;
};

// False only for an IP address that the agent's network namespace does not have.
using local_address_test = std::function<bool(const std::string& host)>;

// Leaves `is_from_file` and `credential` to the caller.
port_claimant claimant_of(const messages::NodeService& service, const local_address_test& is_local);

struct claim_by {
  const port_claimant& owner;
  const port_claim& claim;
};

// Both are for claims of the same port by different owners, and false unless `one` is hosted: other
// proxies may each have their own network namespace.
// Whether `one` is a listener that would get connections meant for `other`.
bool takes_port(claim_by one, claim_by other);
// Whether `one` would open `other` to the mesh without the permission to do so.
bool exposes_port(claim_by one, claim_by other);

// Whether `one` forwards to an upstream listener of the same service, also of the same proxy.
bool forwards_to_own_upstream(claim_by one, claim_by other);

}  // namespace troupe::actors
