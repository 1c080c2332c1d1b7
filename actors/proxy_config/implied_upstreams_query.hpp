// The query for the upstreams of a transparent proxy.
#pragma once

#include <cstdint>

#include "actors/blocking_query/query.hpp"
#include "messages/mesh/implied_upstreams.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::ImpliedUpstreamsQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ImpliedUpstreamsQuery& request,
                           const messages::filter::expression& filter,
                           messages::ImpliedUpstreams& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::ImpliedUpstreamsQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::ImpliedUpstreamsQuery& request);
};

}  // namespace troupe::actors::reads
