// The query for the services of a gateway.
#pragma once

#include <cstdint>

#include "actors/blocking_query/query.hpp"
#include "messages/config_entry/gateway_services.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::GatewayServicesQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::GatewayServicesQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::GatewayServices& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::GatewayServicesQuery& request);
};

}  // namespace troupe::actors::reads
