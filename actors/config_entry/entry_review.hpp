// Reviews a write of a config entry against those stored. It runs before the log, because it
// depends on the datacenters of the leader and the writer, and because 0.11.0 would apply such
// writes.
#pragma once

#include <string>

#include "actors/blocking_query/query.hpp"
#include "messages/config_entry/config_entry.pb.h"

namespace troupe::actors::reads {

bool needs_entry_review(const std::string& kind, const messages::ConfigEntry& entry);

// Why a peer of this datacenter cannot follow the service's chain; empty: it can.
std::string stored_export_fault(const storage::transaction& txn, const std::string& service,
                                const std::string& datacenter);

template <>
struct query<messages::EntryReviewQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::EntryReviewQuery& request,
                           const messages::filter::expression& filter, messages::EntryReview& out);
  static watch_interest interest(const storage::read_transaction& /*txn*/,
                                 const messages::EntryReviewQuery& /*request*/) {
    return {};
  }
};

}  // namespace troupe::actors::reads
