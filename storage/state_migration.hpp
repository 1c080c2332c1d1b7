// The way from the state's formats 1 and 2 to format 3. Rows stay as they are; what differs follows
// from them: addresses and large folders have an index, and two indexes of checks hold only the
// exceptions, which is a fifth of a catalog less.
#pragma once

#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// Of the tables in use, however they came: from the disk, another server or an operator's file.
bool needs_migration(const transaction& txn);
// Does nothing if they need none.
void migrate(write_transaction& txn);

}  // namespace troupe::storage
