// Whether agents without a token are accepted, and which nodes are revoked.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "messages/acl/acl.pb.h"
#include "messages/proposal.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

class apply_context;

// Unset: ACLs have not been set up yet.
std::optional<messages::NodeTrustSettings> find_node_trust(const transaction& txn);
// An operator's decision takes precedence over `configured` (acl.allow_tokenless_agents).
bool allows_tokenless_agents(const transaction& txn, bool configured);
// In ns since 1970. Unset: the node is not revoked.
std::optional<std::int64_t> revoke_time_of(const transaction& txn, std::string_view node);
void read_node_trust(const transaction& txn, bool configured, messages::AclNodeTrust& out);

messages::CommandResult apply_node_trust(apply_context& batch,
                                         const messages::NodeTrustUpdate& update);
// After a restore: an older snapshot must not undo a revocation or readmit tokenless agents that an
// operator has denied.
void retain_node_restrictions(write_transaction& txn, const messages::AclNodeTrust& before);

}  // namespace troupe::storage
