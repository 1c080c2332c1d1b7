// The queries of network coordinates.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/catalog/coordinate.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::CoordinatesQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn, const messages::CoordinatesQuery&,
                           const messages::filter::expression&, messages::Coordinates& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::CoordinatesQuery&);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::CoordinatesQuery&);
};

template <>
struct query<messages::NodeCoordinatesQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::NodeCoordinatesQuery& request,
                           const messages::filter::expression&, messages::Coordinates& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::NodeCoordinatesQuery& request);
};

}  // namespace troupe::actors::reads
