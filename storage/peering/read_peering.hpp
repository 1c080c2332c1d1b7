// Reads of peerings, and of what the replication from a peer needs to know of its imports.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/peering/peering.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// In any state. The topic of these four is topics::peerings, their index peerings_index().
std::optional<messages::Peering> read_peering(const transaction& txn, std::string_view name);
std::optional<messages::Peering> read_peering_by_id(const transaction& txn, std::string_view id);
std::vector<messages::Peering> read_peerings(const transaction& txn);  // by name
// Empty if it has none.
messages::PeeringSecrets read_peering_secrets(const transaction& txn, std::string_view id);
std::uint64_t peerings_index(const transaction& txn);
bool is_ambiguous_peer(const transaction& txn, std::string_view name);
// The removed peerings whose acceptor has not been told yet. Their topic is topics::peerings.
std::vector<messages::Peering> read_deletion_notices(const transaction& txn);

// The following return what is stored, also while a peering's imports are hidden and await PURGE.

// As the peer spells them, in the order of their folded names.
std::vector<std::string> read_imported_names(const transaction& txn, std::string_view peering_id);

struct imported_digest {
  std::string node;
  std::string id;
  std::uint64_t digest = 0;
};
// The instances of one exported name, with its proxies, in the order of folded node and ID.
std::vector<imported_digest> read_imported_digests(const transaction& txn,
                                                   std::string_view peering_id,
                                                   std::string_view service);

struct import_counts {
  std::size_t services = 0;
  std::size_t instances = 0;
  std::size_t bytes = 0;
};
// Without a scan.
import_counts read_import_counts(const transaction& txn, std::string_view peering_id);

}  // namespace troupe::storage
