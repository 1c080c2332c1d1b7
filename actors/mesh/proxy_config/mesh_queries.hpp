// The queries for mesh gateways, for what they route, and for the roots of peers.
#pragma once

#include <cstdint>

#include "actors/blocking_query/query.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/mesh/mesh_gateways.pb.h"
#include "messages/peering/peer_trust.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::MeshGatewaysQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::MeshGatewaysQuery& request,
                           const messages::filter::expression& filter,
                           messages::ServiceHealth& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::MeshGatewaysQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::MeshGatewaysQuery& request);
};

template <>
struct query<messages::MeshRoutesQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::MeshRoutesQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::MeshRoutes& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::MeshRoutesQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::MeshRoutesQuery& request);
};

template <>
struct query<messages::MeshEndpointsQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::MeshEndpointsQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           const list_output<messages::MeshEndpoints>& to);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::MeshEndpointsQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::MeshEndpointsQuery& request);
};

template <>
struct query<messages::PeerTrustQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::PeerTrustQuery& request,
                           const messages::filter::expression& filter,
                           messages::PeerTrustBundles& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::PeerTrustQuery& request);
};

}  // namespace troupe::actors::reads
