// The rows of meta_table from which agents judge a history. They need no feature level: no command
// depends on them, states are not compared by them, and a missing or outdated row is noticed or
// makes a claim look older.
#pragma once

#include <cstdint>

#include "messages/cluster/history.hpp"
#include "messages/cluster/raft.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

class apply_context;

// For a restore or an adoption.
void record_claim(apply_context& batch);
// After each entry. `begins_term`: the entry before it had another term.
void record_entry(apply_context& batch, const messages::LogEntry& entry, bool begins_term);
// `known` is from an earlier transaction of the same state, and saves reading the rules again.
messages::history_facts read_history_facts(const transaction& txn,
                                           const messages::access_rule_facts& known = {});

// The shown index of the last write that may have reduced access; 0: there was none.
std::uint64_t read_policy_index(const transaction& txn);
// At the end of a batch.
void write_policy_index(write_transaction& txn, std::uint64_t index);

}  // namespace troupe::storage
