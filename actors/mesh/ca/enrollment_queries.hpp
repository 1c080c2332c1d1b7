// Nodes that want a certificate, and tokens by which they may have one. Any server answers: each
// has the authority's key.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/ca/enrollment.pb.h"
#include "storage/ca/tables.hpp"
#include "storage/change_set.hpp"

namespace troupe::actors::reads {

template <>
struct query<messages::EnrollRequest> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static watch_interest interest(const storage::read_transaction&, const messages::EnrollRequest&) {
    return {.topics = {storage::topics::ca_roots}, .prefixes = {}};
  }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::EnrollRequest& request,
                           const messages::filter::expression&, messages::Enrolled& out);
};

template <>
struct query<messages::JoinTokenRequest> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::JoinTokenRequest&) {
    return {.topics = {storage::topics::ca_roots}, .prefixes = {}};
  }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::JoinTokenRequest& request,
                           const messages::filter::expression&, messages::JoinToken& out);
};

}  // namespace troupe::actors::reads
