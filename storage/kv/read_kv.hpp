// Queries of the key/value store within one read transaction, each with the index of its result
// (contract: behaviour.md section 6).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/kv/kv.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

struct kv_entry_at {
  std::uint64_t index = 0;  // its modify index; absent: the largest of the table and its tombstones
  std::optional<messages::KvEntry> entry;
};
kv_entry_at read_kv_entry(const read_transaction& txn, std::string_view key);
// Of a row as it is stored, without copying its value.
std::uint64_t modify_index_of(std::string_view stored);
bool has_kv_under(const read_transaction& txn, std::string_view prefix);

// Of the last change to any key.
std::uint64_t keys_index(const read_transaction& txn);
// Of a list. `largest`: the largest modify index under the prefix; 0: there is no key.
std::uint64_t prefix_index(const read_transaction& txn, std::string_view prefix,
                           std::uint64_t largest);
// Cheap to find, and another one once a key, or one under a prefix, has changed.
std::uint64_t key_version(const read_transaction& txn, std::string_view key);
std::uint64_t prefix_version(const read_transaction& txn, std::string_view prefix);

// Keys whose time is over, those first that were over first, and when the next one is; 0: none.
struct ended_key {
  std::string key;
  std::uint64_t modify_index = 0;
};
struct ended_keys {
  std::vector<ended_key> keys;  // at most so many as asked for; then `next` is not known
  std::int64_t next = 0;
};
ended_keys read_ended_keys(const read_transaction& txn, std::int64_t unix_now_ns,
                           std::size_t keys_max);

// Hides keys before they are folded into folders or counted into a page. The default hides none.
struct key_filter {
  std::function<bool(std::string_view key)> is_visible = {};
  // Whether is_visible must also see the remaining keys of a listed folder. Pages never ask.
  std::function<bool(std::string_view folder)> needs_rest = {};

  bool hides(std::string_view key) const { return is_visible && !is_visible(key); }
};

// index: the largest modify index or tombstone under the prefix; no key there: the table's.
// Both fill `out`, which is the answer's own repeated field, and return the index.
std::uint64_t read_kv_tree(const read_transaction& txn, std::string_view prefix,
                           google::protobuf::RepeatedPtrField<messages::KvEntry>& out,
                           const key_filter& keys = {});
// A page looks at no more than it shows, so its index is that of all keys.
std::uint64_t read_kv_tree(const read_transaction& txn, std::string_view prefix,
                           const messages::KvPage& page, messages::KvEntries& out,
                           const key_filter& keys = {});
std::uint64_t read_kv_keys(const read_transaction& txn, std::string_view prefix,
                           std::string_view separator, const messages::KvPage& page,
                           messages::KvKeyNames& out, const key_filter& keys = {});
// Those that a session has locked.
std::uint64_t read_locked_keys(const read_transaction& txn, std::string_view session,
                               std::string_view prefix, messages::KvKeyNames& out);
// What was written or deleted after an index, its own index that of the prefix.
std::uint64_t read_kv_changes(const read_transaction& txn, std::string_view prefix,
                              std::uint64_t after, messages::KvChanges& out);
// A page of that, which lists single keys only. Returns `after` if nothing has changed.
std::uint64_t read_kv_changes(const read_transaction& txn, std::string_view prefix,
                              std::uint64_t after, const messages::KvPage& page,
                              messages::KvChanges& out);
std::uint64_t read_kv_keys(const read_transaction& txn, std::string_view prefix,
                           std::string_view separator,
                           google::protobuf::RepeatedPtrField<std::string>& out,
                           const key_filter& keys = {});

}  // namespace troupe::storage
