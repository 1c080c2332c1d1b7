// The queries of the key/value store.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "actors/blocking_query/recent_changes.hpp"
#include "messages/kv/kv.pb.h"

namespace troupe::actors::reads {

struct kv_query {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
};

template <>
struct query<messages::KvGet> : kv_query {
  static std::uint64_t run(const storage::read_transaction& txn, const messages::KvGet& get,
                           const messages::filter::expression&, messages::KvEntries& out);
  static watch_interest interest(const storage::read_transaction&, const messages::KvGet& get);
  static std::uint64_t version(const storage::read_transaction& txn, const messages::KvGet& get);
};

template <>
struct query<messages::KvList> : kv_query {
  static std::uint64_t run(const storage::read_transaction& txn, const messages::KvList& list,
                           const messages::filter::expression&, acl_view& view,
                           const list_output<messages::KvEntries>& to);
  static watch_interest interest(const storage::read_transaction&, const messages::KvList& list);
  static std::uint64_t version(const storage::read_transaction& txn, const messages::KvList& list);
};

template <>
struct query<messages::KvChangesQuery> : kv_query {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::KvChangesQuery& request,
                           const messages::filter::expression&, acl_view& view,
                           messages::KvChanges& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::KvChangesQuery& request);
};

// Its index is above options.min_index if there is any news.
template <>
struct query<messages::KvNewsQuery> : kv_query {
  // `recent`: null: it looks at all there is. `touched_from`: no key of it was touched between
  // min_index and there.
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::KvNewsQuery& request, recent_changes* recent,
                           std::uint64_t touched_from, messages::KvNews& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::KvNewsQuery& request);
};

template <>
struct query<messages::KvKeys> : kv_query {
  static std::uint64_t run(const storage::read_transaction& txn, const messages::KvKeys& keys,
                           const messages::filter::expression&, acl_view& view,
                           messages::KvKeyNames& out);
  static watch_interest interest(const storage::read_transaction&, const messages::KvKeys& keys);
  static std::uint64_t version(const storage::read_transaction& txn, const messages::KvKeys& keys);
};

}  // namespace troupe::actors::reads
