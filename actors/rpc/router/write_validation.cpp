#include "actors/rpc/router/write_validation.hpp"

#include <string>

#include <arpa/inet.h>

#include "actors/prepared_query/query_validation.hpp"
#include "messages/config_entry/entry_rules.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limits.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::actors::router {

using messages::Command;
using messages::DeregisterRequest;
using messages::errc;
using messages::failure;
using messages::KvWrite;
using messages::RegisterRequest;
using messages::result;

namespace {

// Bounds the work of authorizing one command. Agents send at most half as many.
constexpr int registrations_max = 128;

failure refusal(std::string why) {
  return {errc::failed, std::move(why)};
}

}  // namespace

void clear_unset_weights(messages::NodeService& service) {
  if (service.weights().passing() == 0 && service.weights().warning() == 0)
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

// -- the catalog -----------------------------------------------------------------

result<void> validate_datacenter(std::string_view wanted, std::string_view own) {
  if (!wanted.empty() && wanted != own)
    return failure{errc::no_path, {}};
  return {};
}

result<void> validate_service(messages::NodeService& service) {
  clear_unset_weights(service);
  if (service.id().empty())
    service.set_id(service.service());
  if (service.service().empty() && !service.id().empty())
    return refusal("Must provide service name (Service.Service) when service ID is provided");
  return {};
}

void fill_check(messages::HealthCheck& check, const std::string& node) {
  if (check.check_id().empty())
    check.set_check_id(check.name());
  if (check.node().empty())
    check.set_node(node);
  if (check.type().empty())
    check.set_type(std::string(check_type(check.definition())));
}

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

// -- the store ----------------------------------------------------------------------

result<void> validate_kv(const KvWrite& write) {
  if (write.entry().key().empty() && write.verb() != KvWrite::DELETE_TREE)
    return refusal("Must provide key");
  if (write.entry().key().size() > messages::limits::kv_key_bytes_max)
    return refusal("invalid key name, longer than " +
                   std::to_string(messages::limits::kv_key_bytes_max) + " bytes");
  return {};
}

// Its time to live is the session_keeper's to judge, which knows the shortest one allowed.
result<void> validate_session(const messages::Session& session) {
  if (session.node().empty())
    return refusal("Must provide Node");
  const auto& behavior = session.behavior();
  if (!behavior.empty() && behavior != "release" && behavior != "delete")
    return refusal("Invalid Behavior setting '" + behavior + "'");
  return {};
}

result<void> validate_virtual_ips(const messages::AssignVirtualIps& command) {
  constexpr int addresses_max = 8;
  if (command.addresses_size() > addresses_max)
    return refusal("cannot associate more than " + std::to_string(addresses_max) +
                   " manual virtual IPs with the same service");
  for (const auto& each : command.addresses()) {
    ::in_addr address{};
    if (::inet_pton(AF_INET, each.c_str(), &address) != 1)
      return refusal(messages::go_quote(each) + " is not a valid IPv4 address");
  }
  return {};
}

}  // namespace

result<void> validate_write(Command& command, std::string_view own_datacenter) {
  switch (command.kind_case()) {
    case Command::kKv:
      return validate_kv(command.kv());
    case Command::kRegister:
      return validate_register(*command.mutable_register_(), own_datacenter);
    case Command::kRegistrations:
      if (command.registrations().requests().empty())
        break;
      if (command.registrations().requests_size() > registrations_max)
        return refusal("more than " + std::to_string(registrations_max) +
                       " registrations in one command");
      for (auto& each : *command.mutable_registrations()->mutable_requests()) {
        if (auto valid = validate_register(each, own_datacenter); !valid)
          return valid;
      }
      return {};
    case Command::kDeregister:
      return validate_deregister(*command.mutable_deregister(), own_datacenter);
    case Command::kSessionCreate:
      return validate_session(command.session_create().session());
    case Command::kSessionDestroy:
      if (command.session_destroy().id().empty())
        return refusal("Must provide ID");
      return {};
    case Command::kQuerySet:
      return validate_query(command.query_set());
    case Command::kQueryDelete:
      return validate_query_id(command.query_delete().id());
    case Command::kConfigEntrySet:
      return messages::config_entries::check(command.config_entry_set().entry());
    case Command::kVirtualIps:
      return validate_virtual_ips(command.virtual_ips());
    case Command::kTxn:  // txn_validation.hpp: a list of errors
    case Command::kAcl:  // acl_validation.hpp
    case Command::kConfigEntryDelete:
    case Command::kCaRoot:
    case Command::kCaUpdate:
    case Command::kJoinTokenUse:
    case Command::kNodeTrust:
    case Command::kReplicationSource:
    case Command::kAutopilot:
    case Command::kReapTombstones:
    case Command::kCoordinates:
    case Command::kRestore:  // the state judges each step
      return {};
    case Command::kClusterId:
    case Command::kStateCheck:
      return refusal("only the leader proposes this command");
    case Command::KIND_NOT_SET:
      break;
  }
  return refusal("the write names no command");
}

}  // namespace troupe::actors::router
