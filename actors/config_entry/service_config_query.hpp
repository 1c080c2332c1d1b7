// The query for central service configuration.
#pragma once

#include <cstdint>

#include "actors/blocking_query/query.hpp"
#include "messages/config_entry/service_config.pb.h"
#include "messages/config_entry/service_config_query.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::ServiceConfigQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ServiceConfigQuery& request,
                           const messages::filter::expression& filter,
                           messages::ServiceConfigEntries& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::ServiceConfigQuery& request);
};

}  // namespace troupe::actors::reads
