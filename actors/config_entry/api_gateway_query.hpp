// The query of an API gateway's proxy.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/config_entry/api_gateway_query.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::ApiGatewayQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ApiGatewayQuery& request,
                           const messages::filter::expression& filter,
                           messages::ApiGatewayEntries& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::ApiGatewayQuery& request);
};

}  // namespace troupe::actors::reads
