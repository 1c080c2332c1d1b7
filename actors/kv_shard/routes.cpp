// Registers the requests of the key/value store.
#include "actors/kv_shard/history_queries.hpp"
#include "actors/kv_shard/kv_queries.hpp"
#include "actors/kv_shard/quotas.hpp"
#include "actors/kv_shard/requests.hpp"
#include "actors/rpc/request_types.hpp"

namespace troupe::actors {

template void add_request_types<kv_shard_requests>(request_types& all);

}  // namespace troupe::actors
