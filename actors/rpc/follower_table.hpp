// Many followers, ordered by when each is due. It does no I/O and reads no clock.
#pragma once

#include <set>
#include <unordered_map>
#include <utility>

#include "actors/rpc/follower.hpp"

namespace troupe::actors {

// Entry is derived from a follower.
template <class Key, class Entry>
class follower_table {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // The key must be new.
  Entry& add(const Key& key, Entry entry) {
    due_.emplace(entry.due(), key);
    return entries_.emplace(key, std::move(entry)).first->second;
  }
  // The ticket of the request to cancel; 0: none is in flight.
  std::uint64_t erase(const Key& key) {
    const auto erased = entries_.extract(key);
    if (!erased)
      return 0;
    due_.erase({erased.mapped().due(), key});
    return erased.mapped().ticket();
  }
  // Only this may call the follower's inputs. Does nothing for an unknown key.
  template <class Change>
  void update(const Key& key, Change change) {
    auto* entry = find(key);
    if (entry == nullptr)
      return;
    due_.erase({entry->due(), key});
    change(*entry);
    if (entry->due() != time_point::max())
      due_.emplace(entry->due(), key);
  }
  // As update(), but only if that request is still the entry's own.
  template <class Change>
  void finish(const Key& key, std::uint64_t ticket, Change change) {
    if (const auto* entry = find(key); entry != nullptr && entry->ticket() == ticket)
      update(key, std::move(change));
  }
  // `start(key, entry)` must call the entry's start().
  template <class Start>
  void start_due(time_point now, Start start) {
    while (!due_.empty() && due_.begin()->first <= now) {
      const auto key = std::move(due_.extract(due_.begin()).value().second);
      start(key, entries_.at(key));
    }
  }

  time_point next_deadline() const {
    return due_.empty() ? time_point::max() : due_.begin()->first;
  }
  Entry* find(const Key& key) {
    const auto found = entries_.find(key);
    return found == entries_.end() ? nullptr : &found->second;
  }
  const Entry* find(const Key& key) const {
    const auto found = entries_.find(key);
    return found == entries_.end() ? nullptr : &found->second;
  }
  const std::unordered_map<Key, Entry>& entries() const { return entries_; }

 private:
  std::unordered_map<Key, Entry> entries_;
  std::set<std::pair<time_point, Key>> due_;
};

}  // namespace troupe::actors
