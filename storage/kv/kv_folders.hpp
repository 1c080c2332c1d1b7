// The index of the last change in each large folder of the store ("a/" and "a/b/" of the key
// "a/b/c"), so that a list of folders need not look into them.
//
// Nothing is counted. As in a skip list, one key in 128 is chosen by its hash, and the folders of a
// chosen key count as large until they are empty. So a folder without an index has a few hundred
// keys at most, and one with an index lies in others that have one.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// Unset: it is no large folder.
std::optional<std::uint64_t> folder_index(const transaction& txn, std::string_view prefix);

// Each after the rows were written or removed.
void note_written_key(write_transaction& txn, std::string_view key, std::uint64_t index);
void note_removed_key(write_transaction& txn, std::string_view key, std::uint64_t index);
void note_removed_tree(write_transaction& txn, std::string_view prefix, std::uint64_t index);

// Of a state that has none yet.
void index_large_folders(write_transaction& txn);

}  // namespace troupe::storage
