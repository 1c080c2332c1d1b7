// Deletes the keys of the store whose time is over, as the leader only (expiry_core): through the
// log, each at the index that it had when its end had come. Whoever wrote it since keeps it.
// It also trims KV history, and purges an oversized change while the state is nearly full.
#pragma once

#include "actors/kv_shard/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::expiry {

key_expirer_actor start(const node_context& node);

}  // namespace troupe::actors::expiry
