// The query for the upstreams of a transparent proxy.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "actors/blocking_query/query.hpp"
#include "messages/mesh/implied_upstreams.pb.h"

namespace troupe::actors::reads {

using service_names = std::map<std::string, std::string>;  // by folded name; the first spelling

// Those with a sidecar, a native instance or a terminating gateway.
void add_served_names(const storage::read_transaction& txn, service_names& names);
// Those with a router, a splitter or a resolver, which can lead elsewhere without instances.
void add_chain_names(const storage::read_transaction& txn, service_names& names);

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
