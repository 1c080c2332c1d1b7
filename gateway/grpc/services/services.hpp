// The gRPC services that consul-dataplane calls on servers, beside xDS.
#pragma once

#include <memory>
#include <string>

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>

#include "actors/authorization/authorize.hpp"
#include "actors/rpc/interface.hpp"
#include "actors/runtime/io_thread.hpp"
#include "gateway/dns/entry.hpp"
#include "gateway/grpc/call.hpp"
#include "messages/network/allowed_networks.hpp"

namespace troupe::gateway::grpc {

struct services_needs {
  std::string datacenter;
  bool connect_enabled = true;
  bool acl_enabled = false;
  bool acl_enforced = true;  // else an anonymous caller is not refused
  messages::allowed_networks allow_write_from;
  actors::router_actor router;
  actors::access_rules access;          // null: everybody may do everything
  std::shared_ptr<dns::dns_entry> dns;  // of the same thread; null: no DNSService
  caf::actor dns_actor;                 // exits with the services
};

// Adds its methods, which must be called on `home`.
caf::actor spawn_services(caf::actor_system& system, actors::io_thread& home, services_needs needs,
                          method_table& methods);

}  // namespace troupe::gateway::grpc
