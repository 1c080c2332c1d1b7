// What one command does to the state: what the apply_*.cpp files share. Part of state_machine;
// nobody else includes it.
//
// A command is refused before it writes anything: LMDB has one transaction for the whole batch.
// Only a Txn is taken back: it has a nested transaction and an apply_context of its own.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "messages/proposal.pb.h"
#include "messages/result.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/followed_catalog.hpp"
#include "storage/change_set.hpp"
#include "storage/command_policy.hpp"
#include "storage/kv/tombstone_reap.hpp"
#include "storage/kv_history/pending_change.hpp"
#include "storage/tables.hpp"

namespace troupe::storage {

// The batch being applied.
class apply_context {
 public:
  apply_context(write_transaction& txn, change_set& changes, bool is_catalog_followed)
      : txn_(txn), changes_(changes), is_catalog_followed_(is_catalog_followed) {}

  // Every command is applied under its own log index, and what a restored state is ahead by.
  void start(std::uint64_t log_index, bool is_awaited, std::int64_t written_at_ms) {
    log_index_ = log_index + index_lead_;
    is_awaited_ = is_awaited;
    written_at_ms_ = written_at_ms;
    timeline_numbers_ = 0;
  }
  std::uint64_t log_index() const { return log_index_; }
  // By the leader's clock. Older leaders did not say when: then nothing goes into the timeline.
  std::int64_t written_at_ms() const { return written_at_ms_; }
  bool has_time() const { return written_at_ms_ != 0; }
  // The log's own.
  std::uint64_t entry_index() const { return log_index_ - index_lead_; }
  void index_lead(std::uint64_t lead) { index_lead_ = lead; }
  std::uint64_t index_lead() const { return index_lead_; }
  // Whether somebody here waits for what the command finds.
  bool is_awaited() const { return is_awaited_; }

  write_transaction& txn() { return txn_; }
  void touch(std::string topic) { changes_.touch(std::move(topic)); }
  void touch_subtree(std::string prefix) { changes_.touch_subtree(std::move(prefix)); }
  void delay_locks_of(std::string key, std::chrono::nanoseconds delay) {
    changes_.lock_delays.push_back({std::move(key), delay});
  }
  std::uint32_t next_timeline_number() { return ++timeline_numbers_; }
  void tell(messages::TimelineEntry entry) { changes_.told.push_back(std::move(entry)); }

  // For streams. `row`: as it is stored; empty: it went.
  void tell_key(std::string_view key, std::string row) {
    changes_.add_row(topics::kv(key), log_index_, std::move(row));
  }
  void tell_instance(const messages::NodeService& row) {
    if (is_catalog_followed_)
      followed_.note(row);
    else
      changes_.lacks_catalog_rows = true;
  }
  // One of its names changes case, which ACL rules tell apart. `node`: as streams have shown it.
  void tell_respelled(const messages::NodeService& row, const std::string& node) {
    if (is_catalog_followed_)
      followed_.note_respelled(row, node);
  }
  bool is_catalog_followed() const { return is_catalog_followed_; }
  void end_entry() { followed_.tell(txn_, counts_, log_index_, changes_); }

  catalog_counts& counts() { return counts_; }
  pending_kv_change& kv_change() { return kv_change_; }
  std::optional<tombstone_reap>& unfinished_reap() { return unfinished_reap_; }

  // Rows of index_table; written once a batch, by finish().
  void bump(const std::string& index_name) { indexes_[index_name] = log_index_; }
  // No agent that has seen this entry accepts a state without it.
  void may_reduce_access() { access_reduced_at_ = log_index_; }
  std::uint64_t access_reduced_at() const { return access_reduced_at_; }
  void drop_index(const std::string& index_name) { indexes_[index_name] = std::nullopt; }
  // Takes over what a part of the batch bumped and counted, which had a context of its own.
  void absorb(apply_context& part) {
    for (const auto& [name, value] : part.indexes_)
      indexes_[name] = value;
    counts_.absorb(part.counts_);
    followed_.absorb(part.followed_);
    kv_change_.absorb(std::move(part.kv_change_));
  }
  // Another state is in the tables now, whose indexes go up to `restored`. Whoever has seen one of
  // this state or of that one sees only larger ones from here on.
  void raise_indexes_above(std::uint64_t restored);
  void replace_everything();
  void absorb_changes(change_set changes) { changes_.absorb(std::move(changes)); }
  void finish() {
    counts_.write(txn_);
    for (const auto& [name, value] : indexes_) {
      if (value)
        txn_.put<index_table>(name, *value);
      else
        txn_.erase<index_table>(name);
    }
  }

 private:
  write_transaction& txn_;
  change_set& changes_;
  bool is_catalog_followed_;
  followed_catalog followed_;
  std::uint64_t log_index_ = 0;
  std::uint64_t index_lead_ = 0;
  std::uint64_t access_reduced_at_ = 0;
  bool is_awaited_ = false;
  std::int64_t written_at_ms_ = 0;
  std::uint32_t timeline_numbers_ = 0;  // of the entry at hand
  std::map<std::string, std::optional<std::uint64_t>> indexes_;
  catalog_counts counts_;
  pending_kv_change kv_change_;
  std::optional<tombstone_reap> unfinished_reap_;
};

// What a feature declares for each payload of Command, in its commands.hpp. Without it, or without
// a required member, assembly/commands.cpp does not compile. Bases below provide constant ones.
//
//   static CommandResult apply(apply_context&, Payload&);
//   static unsigned feature_level(const Payload&);  // see messages/version.hpp
//   static space_policy space(const Payload&);
//   static bool has_author(const Payload&);  // it may change keys, so KV history records its token
//   static std::string_view unknown_part(const Payload&);  // optional: a verb of a newer version
template <class Payload>
struct command_traits;

template <unsigned Level>
struct at_feature_level {
  template <class Payload>
  static unsigned feature_level(const Payload&) {
    return Level;
  }
};

template <on_full_disk Disk, at_state_limit Limit = at_state_limit::refused>
struct with_space_policy {
  template <class Payload>
  static space_policy space(const Payload&) {
    return {Disk, Limit};
  }
};

template <bool Has>
struct authored {
  template <class Payload>
  static bool has_author(const Payload&) {
    return Has;
  }
};
using with_author = authored<true>;
using without_author = authored<false>;

// Dispatch to the command's traits.
messages::CommandResult apply_command(apply_context& batch, messages::Command& command);

inline messages::CommandResult done(bool matched = true) {
  messages::CommandResult result;
  result.set_done(matched);
  return result;
}
inline messages::CommandResult refused(std::string why) {
  messages::CommandResult result;
  result.set_error(std::move(why));
  return result;
}
inline messages::CommandResult refused_with_code(const messages::failure& why) {
  auto outcome = refused(why.detail);
  outcome.set_code(static_cast<std::uint32_t>(why.code));
  outcome.set_reason(static_cast<std::uint32_t>(why.reason));
  return outcome;
}

}  // namespace troupe::storage
