// What a reader is given, beside its node_context.
#pragma once

#include <memory>

#include "actors/authorization/authorize.hpp"
#include "actors/blocking_query/recent_changes.hpp"
#include "actors/cluster_view/key_watchers.hpp"
#include "actors/rpc/results/shared_answers.hpp"

namespace troupe::actors {
class io_thread;
}

namespace troupe::actors::reads {

class kept_overviews;
class list_cache;

struct reader_settings {
  std::shared_ptr<shared_answers> shared = {};     // of its io_thread; null: each answer is its own
  std::shared_ptr<kept_overviews> overviews = {};  // of all catalog actors
  std::shared_ptr<list_cache> lists = {};          // of all readers; may be null
  // Of the same thread, once it has started; may be null.
  std::shared_ptr<const latest<caf::weak_actor_ptr>> router = {};
};

// What a query sees of its reader.
struct reader_needs : reader_settings {
  access_rules access = {};
  io_thread* home = nullptr;
  std::shared_ptr<recent_changes> recent = {};  // each reader's own
};

}  // namespace troupe::actors::reads
