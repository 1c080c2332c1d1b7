// Reads of KV history. Each value is exact or marked as unknown, or the read fails.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "messages/kv/kv_history.pb.h"
#include "messages/result.hpp"
#include "storage/kv/read_kv.hpp"

namespace troupe::storage {

// Unset: the key did not exist.
using past_values = std::map<std::string, std::optional<messages::KvValue>>;

// The value at `index` of each key that has changed since. `current` is the state's own index.
messages::result<past_values> read_overwritten(const transaction& txn,
                                               const messages::KvScope& scope, std::uint64_t index,
                                               std::uint64_t current);

// The value before the change at `index` of each key that it touched. One that was replicated
// before has its origin, unless the replicator made the change.
messages::result<past_values> read_before_change(const transaction& txn,
                                                 const messages::KvScope& scope,
                                                 std::uint64_t index, std::uint64_t current);

messages::result<void> read_kv_history(const transaction& txn,
                                       const messages::KvHistoryQuery& query,
                                       const key_filter& keys, messages::KvHistory& out);
messages::result<void> read_kv_diff(const transaction& txn, const messages::KvDiffQuery& query,
                                    const key_filter& keys, messages::KvDiff& out);
messages::result<void> read_kv_values(const transaction& txn, const messages::KvValuesQuery& query,
                                      const key_filter& keys, messages::KvValues& out);

// Collects differences, up to the limits of one change.
class difference_list {
 public:
  explicit difference_list(google::protobuf::RepeatedPtrField<messages::KvDifference>& out)
      : out_(&out) {}

  messages::result<messages::KvDifference*> add(const std::string& key,
                                                std::optional<messages::KvValue> before,
                                                std::optional<messages::KvValue> after);

 private:
  google::protobuf::RepeatedPtrField<messages::KvDifference>* out_;
  std::size_t bytes_ = 0;
};

// In value and flags. An unknown value equals none.
bool is_same_value(const std::optional<messages::KvValue>& one,
                   const std::optional<messages::KvValue>& other);
messages::KvValue value_of_entry(messages::KvEntry entry);
messages::failure too_many_changed_keys();

}  // namespace troupe::storage
