// The primary datacenter's registry of peer names. Config entries are replicated and name peers, so
// a name belongs to one datacenter: while it has that peering, and then while entries name it.
#pragma once

#include <map>
#include <set>
#include <string>

#include "messages/peering/peering.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

using datacenters_by_peer = std::map<std::string, std::set<std::string>>;

struct name_claim_plan {
  std::map<std::string, std::string> rows;  // to change in import_index_table; empty value: erase
  datacenters_by_peer namesakes;            // of the report's names
};
name_claim_plan plan_name_claims(const transaction& txn, const messages::PeerNameReport& report);
void apply_name_claims(write_transaction& txn, const messages::PeerNameReport& report);

// Where each peering is. A name has several datacenters only if they predate the registry.
datacenters_by_peer read_peer_datacenters(const transaction& txn);

// In any case, by a config entry of any kind.
bool is_named_by_entries(const transaction& txn, const std::string& peer);

}  // namespace troupe::storage
