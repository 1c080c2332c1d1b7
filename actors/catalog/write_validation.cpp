#include "actors/catalog/write_validation.hpp"

#include <string>

#include "messages/catalog/session_checks.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::actors::router {

using messages::DeregisterRequest;
using messages::errc;
using messages::failure;
using messages::RegisterRequest;
using messages::result;

namespace {

failure refusal(std::string why) {
  return {errc::failed, std::move(why)};
}

}  // namespace

void clear_peer_fields(messages::NodeService& service) {
  service.clear_peer_name();
  if (service.has_connect())
    service.mutable_connect()->clear_peer_meta();
}

void clear_unset_weights(messages::NodeService& service) {
  if (service.weights().passing() == 0)
    service.clear_weights();
}

std::string_view check_type(const messages::HealthCheckDefinition& definition) {
  if (!definition.grpc().empty())
    return "grpc";
  if (!definition.http().empty())
    return "http";
  if (definition.ttl() > 0)
    return "ttl";
  if (!definition.tcp().empty())
    return "tcp";
  if (!definition.udp().empty())
    return "udp";
  if (!definition.alias_node().empty() || !definition.alias_service().empty())
    return "alias";
  if (!definition.docker_container_id().empty())
    return "docker";
  if (!definition.script_args().empty())
    return "script";
  if (!definition.h2ping().empty())
    return "h2ping";
  if (!definition.session_name().empty())
    return messages::session_check_type;
  return definition.os_service().empty() ? "" : "os_service";
}

result<void> validate_node_id(std::string_view id) {
  if (id.size() != messages::uuid_characters)
    return refusal("Bad node ID: uuid string is wrong length");
  if (!messages::is_uuid(id))
    return refusal("Bad node ID: uuid is improperly formatted");
  return {};
}

namespace {

result<void> validate_datacenter(std::string_view wanted, std::string_view own) {
  if (!wanted.empty() && wanted != own)
    return failure{errc::no_path, {}};
  return {};
}

result<void> validate_service(messages::NodeService& service) {
  clear_unset_weights(service);
  clear_peer_fields(service);
  if (service.id().empty())
    service.set_id(service.service());
  if (service.service().empty() && !service.id().empty())
    return refusal("Must provide service name (Service.Service) when service ID is provided");
  return {};
}

void fill_check(messages::HealthCheck& check, const std::string& node) {
  check.clear_peer_name();
  if (check.check_id().empty())
    check.set_check_id(check.name());
  if (check.node().empty())
    check.set_node(node);
  if (check.type().empty())
    check.set_type(std::string(check_type(check.definition())));
}

}  // namespace

result<void> validate_register(RegisterRequest& request, std::string_view own_datacenter) {
  if (auto here = validate_datacenter(request.datacenter(), own_datacenter); !here)
    return here;
  if (request.node().empty())
    return refusal("Must provide node");
  if (request.address().empty() && !request.skip_node_update())
    return refusal("Must provide address if SkipNodeUpdate is not set");
  if (!request.id().empty()) {
    if (auto id = validate_node_id(request.id()); !id)
      return id;
  }
  if (request.has_service()) {
    if (auto service = validate_service(*request.mutable_service()); !service)
      return service;
  }
  request.set_datacenter(std::string(own_datacenter));
  // One check may be given apart from the list.
  if (request.has_check()) {
    request.add_checks()->Swap(request.mutable_check());
    request.clear_check();
  }
  for (auto& check : *request.mutable_checks())
    fill_check(check, request.node());
  return {};
}

result<void> validate_deregister(DeregisterRequest& request, std::string_view own_datacenter) {
  if (auto here = validate_datacenter(request.datacenter(), own_datacenter); !here)
    return here;
  if (request.node().empty())
    return refusal("Must provide node");
  request.set_datacenter(std::string(own_datacenter));
  return {};
}

result<void> validate_virtual_ips(const messages::AssignVirtualIps& command) {
  constexpr int addresses_max = 8;
  if (command.addresses_size() > addresses_max)
    return refusal("cannot associate more than " + std::to_string(addresses_max) +
                   " manual virtual IPs with the same service");
  for (const auto& each : command.addresses()) {
    if (messages::parse_ip(each).size() != 4)
      return refusal(messages::go_quote(each) + " is not a valid IPv4 address");
  }
  return {};
}

}  // namespace troupe::actors::router
