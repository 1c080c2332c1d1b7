// The queries of configuration entries.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/config_entry/config_entry.pb.h"
#include "messages/config_entry/discovery_chain.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::ConfigEntriesQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ConfigEntriesQuery& request,
                           const messages::filter::expression&, acl_view& view,
                           messages::ConfigEntries& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::ConfigEntriesQuery&);
};

template <>
struct query<messages::DiscoveryChainQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::DiscoveryChainQuery& request,
                           const messages::filter::expression&, messages::DiscoveryChains& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::DiscoveryChainQuery&);
};

template <>
struct query<messages::ExportedServicesQuery> {
  static const google::protobuf::Descriptor* filter_root() {
    return messages::ResolvedExport::descriptor();
  }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ExportedServicesQuery&,
                           const messages::filter::expression& filter,
                           messages::ResolvedExports& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::ExportedServicesQuery&);
};

}  // namespace troupe::actors::reads
