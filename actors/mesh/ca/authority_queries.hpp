// The queries of the certificate authority. Any server signs: each has the key.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/ca/connect.pb.h"
#include "storage/ca/tables.hpp"
#include "storage/change_set.hpp"

namespace troupe::actors::reads {

template <class Request>
struct authority_query {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static watch_interest interest(const storage::read_transaction&, const Request&) {
    return {.topics = {storage::topics::ca_roots}, .prefixes = {}};
  }
};

template <>
struct query<messages::CaRootsQuery> : authority_query<messages::CaRootsQuery> {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::CaRootsQuery& request,
                           const messages::filter::expression&, messages::CaRoots& out);
};

template <>
struct query<messages::CaConfigurationQuery> : authority_query<messages::CaConfigurationQuery> {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::CaConfigurationQuery& request,
                           const messages::filter::expression&, messages::CaConfigurations& out);
};

template <>
struct query<messages::CaConfigure> : authority_query<messages::CaConfigure> {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::CaConfigure& request,
                           const messages::filter::expression&, messages::CaConfigured& out);
};

template <>
struct query<messages::CaSign> : authority_query<messages::CaSign> {
  static std::uint64_t run(const storage::read_transaction& txn, const messages::CaSign& request,
                           const messages::filter::expression&, messages::CaSigned& out);
};

template <>
struct query<messages::CaSignAuthority> : authority_query<messages::CaSignAuthority> {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::CaSignAuthority& request,
                           const messages::filter::expression&, messages::CaSignedAuthority& out);
};

}  // namespace troupe::actors::reads
