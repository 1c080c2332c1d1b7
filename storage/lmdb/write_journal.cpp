#include "storage/lmdb/write_journal.hpp"

#include <algorithm>
#include <utility>

#include "messages/limits/list_cache.hpp"

namespace troupe::storage {

void write_journal::table::trim(std::size_t bytes_max, std::uint64_t moment_min) {
  while (bytes > bytes_max || (bytes > 0 && writes->front().moment < moment_min)) {
    complete_after = std::max(complete_after, writes->front().moment);
    bytes -= sizeof(written_key) + writes->front().key.size();
    writes->pop_front();
  }
}

void write_journal::record(std::size_t slot, std::string_view key, std::uint64_t moment) {
  const std::lock_guard lock(mutex_);
  auto& one = tables_[slot];
  if (!one.writes) {
    one.complete_after = moment;
    return;
  }
  one.writes->push_back({moment, std::string(key)});
  one.bytes += sizeof(written_key) + key.size();
  one.trim(messages::limits::write_journal_bytes_max);
}

void write_journal::invalidate(std::size_t slot, std::uint64_t moment) {
  const std::lock_guard lock(mutex_);
  tables_[slot].complete_after = moment;
}

void write_journal::invalidate_all(std::uint64_t moment) {
  for (std::size_t slot = 0; slot < tables_.size(); ++slot)
    invalidate(slot, moment);
}

std::optional<std::vector<std::string>> write_journal::keys(std::size_t slot,
                                                            std::string_view prefix,
                                                            const journal_range& range) {
  const auto [older, newer] = std::minmax(range.from, range.to);
  const std::lock_guard lock(mutex_);
  auto& one = tables_[slot];
  one.is_used = true;
  if (!one.writes)
    one.writes.emplace();
  if (older != newer && older < one.complete_after)
    return std::nullopt;
  std::vector<std::string> found;
  for (auto each = one.writes->rbegin(); each != one.writes->rend() && each->moment > older;
       ++each) {
    if (each->moment > newer || !each->key.starts_with(prefix))
      continue;
    if (found.size() == range.keys_max)
      return std::nullopt;
    found.push_back(each->key);
  }
  return found;
}

void write_journal::sweep() {
  const std::lock_guard lock(mutex_);
  const auto moment_min = std::exchange(last_commit_at_sweep_, last_commit_);
  for (auto& one : tables_) {
    if (std::exchange(one.is_used, false)) {
      one.trim(SIZE_MAX, moment_min);
    } else {
      one.trim(0);
      one.writes.reset();
    }
  }
}

}  // namespace troupe::storage
