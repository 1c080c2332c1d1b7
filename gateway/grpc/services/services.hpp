// The gRPC services that consul-dataplane calls on servers, beside xDS.
#pragma once

#include <memory>

#include <caf/actor.hpp>

#include "actors/runtime/node_context.hpp"
#include "gateway/dns/entry.hpp"
#include "gateway/grpc/call.hpp"
#include "messages/network/allowed_networks.hpp"

namespace troupe::gateway::grpc {

struct services_settings {
  bool connect_enabled = true;
  bool acl_enabled = false;
  bool acl_enforced = true;  // else an anonymous caller is not refused
  messages::allowed_networks allow_write_from;
  std::shared_ptr<dns::dns_entry> dns;  // of the same thread; null: no DNSService
  caf::actor dns_actor;                 // exits with the services
};

// Adds its methods, which must be called on the context's thread.
caf::actor start(const actors::node_context& node, services_settings settings,
                 method_table& methods);

}  // namespace troupe::gateway::grpc
