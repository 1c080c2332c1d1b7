// What became of keys since an index, one by one: what streams of single changes are made of.
#pragma once

#include <cstdint>

#include "messages/kv/kv.pb.h"
#include "storage/change_set.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// Tells the changes that are known of its keys. Where they are not (null) it looks at every row
// under the prefix, and finds the last change of each; or all there is, if which keys went since
// `after` is not known any more.
void read_kv_news(const read_transaction& txn, const messages::KvNewsQuery& query,
                  std::uint64_t after, const known_changes* known, messages::KvNews& out);

}  // namespace troupe::storage
