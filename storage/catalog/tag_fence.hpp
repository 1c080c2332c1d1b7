// Keeps a delayed registration from bringing back the tags that a node lost when it failed.
#pragma once

#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/owned_tags.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/lmdb/checked_read.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// Removes the check-owned tags if the node's serfHealth has changed without the agent's knowledge.
// The agent registers again once it knows.
inline messages::result<void> enforce_tag_fence(const environment& state,
                                                messages::RegisterRequest& request) {
  const auto fence = request.tag_fence();
  if (fence == 0 || !request.has_service())
    return {};
  const auto is_outdated = checked_read(state, [&](const transaction& txn) {
    const auto health =
        txn.get<check_table>(check_table::key(request.node(), messages::serf_health_id));
    if (fence == messages::unread_tag_fence)
      return health && health->modify_index() != health->create_index();
    return !health || health->modify_index() != fence;
  });
  if (!is_outdated)
    return is_outdated.error();
  if (*is_outdated)
    messages::remove_owned_tags(*request.mutable_service());
  return {};
}

}  // namespace troupe::storage
