// The query of autopilot's configuration.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/cluster/autopilot.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::AutopilotConfigurationQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AutopilotConfigurationQuery& request,
                           const messages::filter::expression& filter,
                           messages::AutopilotConfigurations& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::AutopilotConfigurationQuery& request);
};

}  // namespace troupe::actors::reads
