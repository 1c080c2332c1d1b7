// The queries of intentions.
#pragma once

#include <cstdint>

#include "actors/blocking_query/query.hpp"
#include "messages/mesh/intention.pb.h"
#include "messages/mesh/intention_queries.pb.h"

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
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::IntentionMatchQuery& request);
};

template <>
struct query<messages::IntentionsQuery> {
  static const google::protobuf::Descriptor* filter_root() {
    return messages::Intention::descriptor();
  }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::IntentionsQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::Intentions& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::IntentionsQuery& request);
};

template <>
struct query<messages::IntentionCheckQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::IntentionCheckQuery& request,
                           const messages::filter::expression& filter,
                           messages::IntentionCheck& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::IntentionCheckQuery& request);
};

template <>
struct query<messages::ObservedPairsQuery> {
  static const google::protobuf::Descriptor* filter_root() {
    return messages::ObservedPair::descriptor();
  }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ObservedPairsQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::ObservedPairs& out);
  static watch_interest interest(const storage::read_transaction& txn,
                                 const messages::ObservedPairsQuery& request);
};

}  // namespace troupe::actors::reads
