// The operations of a transaction that only read. They are the same within a Txn of the log, where
// they see what the operations before them wrote, and in a TxnRead.
#pragma once

#include <optional>
#include <string>

#include "messages/txn/txn.pb.h"
#include "storage/lmdb/transaction.hpp"
#include "storage/txn/txn_results.hpp"

namespace troupe::storage {

// Why the operation failed; empty: it did not. Results that are too large are no failure here: a
// Txn does the same on servers that keep none.
std::string run_read(const transaction& txn, const messages::TxnOp& op, txn_results& results);

// All of them; errors leave no results. Results that are too large are an error.
void read_txn(const read_transaction& txn,
              const google::protobuf::RepeatedPtrField<messages::TxnOp>& ops,
              messages::TxnOutcome& out);

// The same limit for a Txn, before it is in the log: adds an error if its trees, as they are now,
// are too large to answer with.
void refuse_large_trees(const read_transaction& txn, const messages::Txn& command,
                        messages::TxnOutcome& out);

// A failed operation in `out`.
void add_txn_error(messages::TxnOutcome& out, int op_index, std::string why);

// The node of an operation: by its id if it names one, else by its name.
std::optional<messages::Node> txn_node(const transaction& txn, const messages::Node& named);

}  // namespace troupe::storage
