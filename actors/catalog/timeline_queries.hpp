// The query of the timeline.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/catalog/timeline.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::TimelineQuery> {
  static const google::protobuf::Descriptor* filter_root() {
    return messages::TimelineEntry::descriptor();
  }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::TimelineQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::Timeline& out);
  static watch_interest interest(const storage::read_transaction&, const messages::TimelineQuery&);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::TimelineQuery&);
  static bool depends_on_index(const messages::TimelineQuery&) { return true; }
};

}  // namespace troupe::actors::reads
