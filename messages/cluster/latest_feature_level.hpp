// The feature level that this version knows. A feature declares its own in its header.
#pragma once

#include <algorithm>

#include "messages/catalog/session_checks.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/kv/quota_feature.hpp"

namespace troupe::messages {

// What log entries may ask of a server that an older one would pass over in silence, so that the
// states would differ, or stop at. feature_level.hpp says when a leader accepts them.
//   1: KvWrite.ttl
//   2: Command.restore and registrations
//   3: CaRoot.signing_cert
//   4: Command.virtual_ips
//   5: Command.config_entry_set and config_entry_delete
//   6: a restore of tables in format 3
//   7: Command.node_trust, cluster_id and state_check; AclTokenSet.rename; whatever else
//      declares it (storage/*/commands.hpp, tables.hpp, messages/config_entry/kinds/)
//   8: whatever declares it
//   9: Command.kv_apply, kv_tracking, kv_history_trim and author; the tables of KV history
//  10: Command.kv_quota and its table; history leaves out the delete of a very large tree;
//      Command.level_10_kv_apply and kv_resolve, and their tables; OIDC auth methods, policy
//      templates and links to them; CaUpdate.pending_key; the service meta `failover`
inline constexpr unsigned latest_feature_level =
    std::max({session_check_feature_level, kv_history_feature_level, quota_feature_level,
              kv_review_feature_level});

}  // namespace troupe::messages
