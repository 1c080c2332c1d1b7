// The queries of peerings and of what is exported to them.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/peering/peering_api.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::PeeringsQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::PeeringsQuery& request,
                           const messages::filter::expression& filter, messages::PeeringList& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::PeeringsQuery& request);
};

template <>
struct query<messages::PeerExportsQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::PeerExportsQuery& request,
                           const messages::filter::expression& filter, messages::PeerExports& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::PeerExportsQuery& request);
};

template <>
struct query<messages::PeerNamesQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::PeerNamesQuery& request,
                           const messages::filter::expression& filter,
                           messages::PeerNamesakes& out);
  static watch_interest interest(const storage::read_transaction& /*txn*/,
                                 const messages::PeerNamesQuery& /*request*/) {
    return {};
  }
};

}  // namespace troupe::actors::reads
