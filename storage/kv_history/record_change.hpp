// Writes the history of tracked keys, in the same apply as their changes.
#pragma once

#include <cstdint>
#include <string_view>

#include "messages/kv/kv.pb.h"
#include "messages/kv/kv_history.pb.h"
#include "storage/apply.hpp"

namespace troupe::storage {

// Call it before the row is written. A null `after` is a delete.
void note_kv_edit(apply_context& batch, std::string_view key, const messages::KvEntry* after);
// Call it before a tree is deleted. Where the old values exceed what a tracked prefix may keep, its
// history restarts instead: they would be held in memory, and the delete would free nothing.
void note_tree_delete(apply_context& batch, std::string_view prefix);
// Whether note_kv_edit() would record any key under it.
bool has_history_under(apply_context& batch, std::string_view prefix);
// At the end of each log entry.
void record_kv_change(apply_context& batch);
// Once the restored tables are in use.
void record_kv_restore(apply_context& batch, std::int64_t now_ns);

// Puts an operator's action on a key or prefix into the timeline, with its author.
void note_kv_action(apply_context& batch, std::string_view name, std::string_view event);

}  // namespace troupe::storage
