#include "actors/rpc/router/settling.hpp"

#include <utility>

#include "actors/acl/acl_validation.hpp"
#include "actors/rpc/router/write_validation.hpp"
#include "actors/txn/txn_validation.hpp"
#include "messages/catalog/coordinate_distance.hpp"
#include "messages/readable.hpp"
#include "messages/version.hpp"

namespace troupe::actors::router {

using messages::errc;
using messages::failure;

namespace {

void give_query_id(m::Command& command, const settling& here) {
  if (!command.has_query_set() || !here.new_id)
    return;
  auto& set = *command.mutable_query_set();
  if (set.create() && set.query().id().empty())
    set.mutable_query()->set_id(here.new_id());
}

template <class Request>
settled<Request> no_authority(const settling& here) {
  if (here.connect_enabled)
    return std::nullopt;
  return failure{errc::failed, "Connect must be enabled in order to use this endpoint"};
}

}  // namespace

messages::result<void> refuse_unreadable(const m::Propose& request) {
  if (request.command().has_kv())  // keys and values are bytes
    return {};
  if (const auto bytes = messages::to_readable_bytes(request.command()); !bytes)
    return bytes.error();
  return {};
}

settled<m::Propose> settle(m::Propose& request, const settling& here) {
  auto& command = *request.mutable_command();
  give_query_id(command, here);
  if (command.has_node_trust() && here.unix_now_ns)
    command.mutable_node_trust()->set_now_ns(here.unix_now_ns());
  if (command.acl().has_bootstrap() && here.bootstrap_reset)
    command.mutable_acl()->mutable_bootstrap()->set_reset_index(here.bootstrap_reset());
  if (command.has_acl() && here.new_id && here.unix_now_ns) {
    if (auto valid = settle_acl(*command.mutable_acl(), here.new_id, here.unix_now_ns()); !valid)
      return valid.error();
  }
  if (auto valid = validate_write(command, here.datacenter); !valid)
    return valid.error();
  if (auto readable = refuse_unreadable(request); !readable)
    return readable.error();
  if (!command.has_txn())
    return std::nullopt;
  auto refused = vet_txn(*command.mutable_txn()->mutable_ops(), here.datacenter);
  if (refused.errors().empty())
    return std::nullopt;
  m::CommandResult answer;
  *answer.mutable_txn() = std::move(refused);
  return answer;
}

settled<m::TxnRead> settle(m::TxnRead& request, const settling& here) {
  auto refused = vet_txn(*request.mutable_ops(), here.datacenter);
  if (refused.errors().empty())
    return std::nullopt;
  m::TxnReadReply answer;
  *answer.mutable_outcome() = std::move(refused);
  return answer;
}

settled<m::CaRootsQuery> settle(m::CaRootsQuery&, const settling& here) {
  return no_authority<m::CaRootsQuery>(here);
}

settled<m::CaConfigurationQuery> settle(m::CaConfigurationQuery&, const settling& here) {
  return no_authority<m::CaConfigurationQuery>(here);
}

settled<m::CaConfigure> settle(m::CaConfigure& request, const settling& here) {
  request.set_now_ns(here.unix_now_ns ? here.unix_now_ns() : 0);
  return no_authority<m::CaConfigure>(here);
}

settled<m::CaSign> settle(m::CaSign& request, const settling& here) {
  request.set_now_ns(here.unix_now_ns ? here.unix_now_ns() : 0);
  request.set_datacenter(here.datacenter);
  return no_authority<m::CaSign>(here);
}

settled<m::CaSignAuthority> settle(m::CaSignAuthority& request, const settling& here) {
  request.set_now_ns(here.unix_now_ns ? here.unix_now_ns() : 0);
  return no_authority<m::CaSignAuthority>(here);
}

settled<m::EnrollRequest> settle(m::EnrollRequest& request, const settling& here) {
  if (!here.enrollment)
    return failure{errc::forbidden, "no certificates are given out here"};
  request.set_now_ns(here.unix_now_ns ? here.unix_now_ns() : 0);
  *request.mutable_terms() = here.enrollment();
  return no_authority<m::EnrollRequest>(here);
}

settled<m::JoinTokenRequest> settle(m::JoinTokenRequest& request, const settling& here) {
  if (!here.enrollment)
    return failure{errc::failed,
                   "nodes cannot join by a token here: this server's own certificate is not of the "
                   "datacenter's authority (see `troupe secure`)"};
  request.set_now_ns(here.unix_now_ns ? here.unix_now_ns() : 0);
  *request.mutable_terms() = here.enrollment();
  return no_authority<m::JoinTokenRequest>(here);
}

settled<m::UpdateCoordinate> settle(m::UpdateCoordinate& request, const settling&) {
  const auto& coordinate = request.entry().coord();
  if (!messages::is_finite(coordinate))
    return failure{errc::failed, "invalid coordinate"};
  if (coordinate.vec_size() != messages::coordinate_dimensions)
    return failure{errc::failed, "incompatible coordinate"};
  return std::nullopt;
}

settled<m::PreparedQueryExecute> settle(m::PreparedQueryExecute& request, const settling& here) {
  if (request.shuffle_seed() == 0 && here.random_number)
    request.set_shuffle_seed(here.random_number());
  return std::nullopt;
}

settled<m::AclReplicationQuery> settle(m::AclReplicationQuery&, const settling& here) {
  return here.acl_replication ? here.acl_replication() : m::AclReplication();
}

settled<m::DatacentersQuery> settle(m::DatacentersQuery&, const settling& here) {
  m::Datacenters known;
  if (!here.datacenters) {
    known.add_names(here.datacenter);
    return known;
  }
  for (auto& name : here.datacenters())
    known.add_names(std::move(name));
  return known;
}

}  // namespace troupe::actors::router
