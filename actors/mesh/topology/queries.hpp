// The queries of the topology.
#pragma once

#include <cstdint>

#include "actors/blocking_query/query.hpp"
#include "messages/mesh/topology.pb.h"
#include "messages/mesh/traffic.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::TopologyQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::TopologyQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::Topology& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::TopologyQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::TopologyQuery& request);
};

template <>
struct query<messages::ServiceTopologyQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ServiceTopologyQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::ServiceTopology& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::ServiceTopologyQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::ServiceTopologyQuery& request);
};

// Traffic has no index, so these two never block.
template <>
struct query<messages::TrafficQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::TrafficQuery& request,
                           const messages::filter::expression& filter, messages::Traffic& out);
  static watch_interest interest(const storage::read_transaction& /*txn*/,
                                 const messages::TrafficQuery& /*request*/) {
    return {};
  }
};

template <>
struct query<messages::IntentionImpactQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::IntentionImpactQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::IntentionImpact& out);
  static watch_interest interest(const storage::read_transaction& /*txn*/,
                                 const messages::IntentionImpactQuery& /*request*/) {
    return {};
  }
};

}  // namespace troupe::actors::reads
