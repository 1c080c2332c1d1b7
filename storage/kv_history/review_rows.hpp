// What a change leaves to be resolved: its pending watch, and keys that shadow their source.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "storage/apply.hpp"
#include "storage/kv_history/tables.hpp"

namespace troupe::storage {

// That of an undone change lapses after a while, since the services may have been resized.
std::optional<messages::KvWatch> read_watch(const transaction& txn, const messages::KvScope& scope,
                                            std::int64_t now_ns);

// Call it once the plan's differences are written.
void record_review(apply_context& batch, const messages::KvApply& change,
                   const messages::KvPlan& plan);

// The key is gone, or follows its source again.
void forget_shadow(apply_context& batch, std::string_view key);

}  // namespace troupe::storage
