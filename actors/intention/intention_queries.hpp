// The queries of intentions.
#pragma once

#include <cstdint>

#include "actors/blocking_query/query.hpp"
#include "messages/mesh/intention.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::IntentionMatchQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::IntentionMatchQuery& request,
                           const messages::filter::expression& filter,
                           messages::IntentionMatches& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::IntentionMatchQuery& request);
};

}  // namespace troupe::actors::reads
