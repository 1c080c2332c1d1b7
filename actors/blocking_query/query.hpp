// What a reader must know of one kind of query. A specialisation of query<Request> says:
//
//   static const Descriptor* filter_root();     // what ?filter= is about; null: it takes none
//   static std::uint64_t run(const read_transaction&, const Request&, const expression& filter,
//                            answer_to<Request>& out);  // fills it; the index of its result
//   static watch_interest interest(const read_transaction&, const Request&);  // what may change it
//
// The reader filters that result by ACL. A run() that selects, folds, limits or counts rows takes
// an `acl_view&` after the filter instead, and must apply it itself before anything else.
// One that uses a row_selection also takes a list_output in place of the answer.
//
// and, where many may ask the same:
//
//   // Cheap, and no smaller than the index of the last change to the answer.
//   static std::uint64_t version(const read_transaction&, const Request&);
//   static bool depends_on_index(const Request&);  // only if ?index= may change the answer itself
//
// and, where streams follow it change by change:
//
//   static std::string followed_topic(const read_transaction&, const Request&);  // empty: none
//   static constexpr bool follows_prefix = true;  // only if that is a prefix of topics
//   static void add_change(const std::string& row, const Request&, const expression& filter,
//                          acl_view&, answer_to<Request>& out);  // `row`: of a RowChange
//
// and, where it has a metric of its own:
//
//   static void count(const read_transaction&, const Request&);  // once for each request
//
// The answer has a field `meta`. Everything else (consistency, waiting, deadlines, cancelling) is
// reader_actor's, once for all.
#pragma once

#include <cstdint>

#include <google/protobuf/descriptor.h>

#include "actors/blocking_query/watch_registry.hpp"
#include "actors/rpc/results/shared_row.hpp"
#include "messages/filter/expression.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::reads {

class acl_view;
class list_cache;

struct list_sharing {
  list_cache* cache = nullptr;  // null: all rows go into the response
  row_list* rows = nullptr;     // takes those that come from the cache
  bool is_watched = false;      // the list will be read again
};

template <class Reply>
struct list_output {
  Reply& reply;
  list_sharing sharing = {};
};

template <class Request>
struct query;

}  // namespace troupe::actors::reads
