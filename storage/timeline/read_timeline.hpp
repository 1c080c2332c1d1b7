// What is asked of the timeline.
#pragma once

#include <cstdint>
#include <functional>

#include "messages/catalog/timeline.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// Those that are wanted, the newest first, as far as the page goes. The index is that of the newest
// one: what else happens wakes nobody who waits for another. Where there is none it is the
// timeline's, but not above the one that is waited for.
std::uint64_t read_timeline(const read_transaction& txn, const messages::TimelineQuery& query,
                            const std::function<bool(const messages::TimelineEntry&)>& is_wanted,
                            messages::Timeline& out);

}  // namespace troupe::storage
