// What a reader is given. All of it outlives the reader.
#pragma once

#include <cstdint>
#include <memory>

#include "actors/authorization/authorize.hpp"
#include "actors/blocking_query/recent_changes.hpp"
#include "actors/cluster_view/key_watchers.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/raft_peer/interface.hpp"
#include "actors/rpc/results/shared_answers.hpp"
#include "actors/telemetry/metrics.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::actors {
class io_thread;
}

namespace troupe::actors::reads {

class kept_overviews;
class list_cache;

struct reader_needs {
  const storage::environment* state;
  const leadership* leads;
  raft_peer_actor raft_peer;
  state_machine_actor state_machine;
  std::uint64_t jitter_seed = 0;
  key_watchers* watchers = nullptr;  // of a kv_shard; null: it hears of every change
  key_watchers* catalog_followers = nullptr;
  access_rules access = {};                     // null: everybody may see everything
  std::shared_ptr<shared_answers> shared = {};  // of its io_thread; null: each answer is its own
  metrics_registry* metrics = &process_metrics();
  std::shared_ptr<recent_changes> recent = {};     // each reader's own
  std::shared_ptr<kept_overviews> overviews = {};  // of all catalog actors
  std::shared_ptr<list_cache> lists = {};          // of all readers; may be null
  // Of the same thread, once it has started; may be null.
  std::shared_ptr<const latest<caf::weak_actor_ptr>> router = {};
  io_thread* home = nullptr;  // set by the reader
};

}  // namespace troupe::actors::reads
