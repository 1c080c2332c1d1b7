// The replicated state: what the committed log amounts to. Applies entries in order, one
// transaction a batch, and is the only writer of state/. Decides nothing: equal entries give equal
// states and equal results on every server.
//
// state/ is not synced at every commit, for it follows from the log. It is believed after a clean
// close alone, and only if the file still has the hash that it had then. Else it is made anew from
// the newest snapshot that is whole, and the log is replayed: see commit_mark.hpp.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "messages/cluster/history.hpp"
#include "messages/limits.hpp"
#include "messages/proposal.pb.h"
#include "storage/change_set.hpp"
#include "storage/data_dir/commit_mark.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/kv/tombstone_reap.hpp"
#include "storage/log/entry_list.hpp"
#include "storage/log/raft_log.hpp"
#include "storage/snapshot.hpp"

namespace troupe::storage {

// The newest LogEntry.format that this version understands.
inline constexpr std::uint32_t log_entry_format = 3;

struct state_machine_options {
  std::size_t map_bytes = messages::limits::state_map_bytes;
};

// What open() did, for a line in the server's log.
struct opening_report {
  bool rebuilt = false;        // state/ was not believed
  log_position restored_from;  // with rebuilt: the snapshot taken; 0: none, all of the log follows
  std::vector<std::string> rejected;    // files that are damaged, each with why
  bool needs_snapshot = false;          // the state is sound, and the newest snapshot is not
  messages::log_index intact_snapshot;  // the newest that was verified; 0: none
};

// In bytes.
struct state_footprint {
  std::uint64_t tables = 0;  // the pages of those in use
  std::uint64_t staged = 0;  // of a restore under way
  std::uint64_t file = 0;    // with free pages, but without holes
};

struct applied_batch {
  std::vector<messages::CommandResult>
      results;  // one an entry; for other kinds only the index is set
  change_set changes;
};

class state_machine {
 public:
  // `log` is this server's, open. Fails with errc::corrupt if log and state cannot belong together:
  // the log ends before what was applied, or was cut beyond the newest snapshot.
  static messages::result<std::unique_ptr<state_machine>> open(
      const data_directory& directory, const log_view& log,
      const state_machine_options& options = {});
  // Closes cleanly: the state is synced, so that the next start believes it.
  ~state_machine();
  state_machine(const state_machine&) = delete;
  state_machine& operator=(const state_machine&) = delete;

  // Entries are committed and follow on applied(). A failure leaves the state as it was; the server
  // cannot go on: errc::corrupt for an entry that this version does not understand, errc::io.
  // Only after error_reason::disk_full may it be repeated.
  // What a transaction read is in its result only from the entry `awaited_from` on: elsewhere it
  // would cost memory that nobody asked for.
  messages::result<applied_batch> apply(entry_list entries, messages::log_index awaited_from = {});

  // Applies the log's entries up to `last`.
  messages::result<void> replay(const log_view& log, messages::log_index last);
  // Whether the state holds all that this server has ever served; recorded with the next batches.
  void set_complete(bool is_so) { is_complete_ = is_so; }
  // Calls `observer` now, and before each batch or snapshot becomes visible, with the shown index
  // of the last write that may have revoked access; 0: there was none.
  void observe_policy(std::function<void(std::uint64_t)> observer);

  // Whether the next batches tell each version of instances and of the list of services.
  void follow_catalog(bool wanted) { is_catalog_followed_ = wanted; }

  log_position applied() const { return applied_; }
  // Its index as clients see it: a restored state may be ahead of the log.
  std::uint64_t shown_index() const { return applied_.index.value + index_lead_; }
  // As of open().
  const replay_plan& planned_replay() const { return replay_; }
  // 0: none was committed yet.
  std::uint64_t cluster_id() const { return cluster_id_; }
  const messages::history_facts& facts() const { return facts_; }
  const opening_report& report() const { return report_; }
  // The newest configuration entry applied, and its index (0: none).
  messages::RaftConfiguration configuration() const { return configuration_; }
  messages::log_index configuration_index() const { return configuration_index_; }

  // A durable snapshot of what is applied; the log may then be cut up to its position.
  messages::result<snapshot_file> take_snapshot() const;
  // Takes the place of the whole state. The order that survives a crash: snapshots().adopt(), then
  // raft_log::reset_to(), then this.
  messages::result<change_set> restore(const snapshot_file& snapshot);

  // The next two are for any thread. See lmdb/free_pages.hpp.
  messages::result<state_footprint> footprint() const;
  messages::result<std::uint64_t> release_free_pages(std::uint64_t first_page) const;

  const snapshot_store& snapshots() const { return snapshots_; }
  // For read transactions, from any thread.
  const environment& state() const { return *env_; }

 private:
  state_machine(const data_directory& directory, snapshot_store snapshots)
      : marker_(directory.state_marker()), snapshots_(std::move(snapshots)) {}

  messages::result<void> open_state(const data_directory& directory,
                                    const state_machine_options& options);
  messages::result<void> open_environment(const data_directory& directory,
                                          const state_machine_options& options);
  messages::result<bool> verify_closed_state(const data_directory& directory);
  messages::result<void> discard_state(const data_directory& directory);
  messages::result<void> rebuild(const data_directory& directory,
                                 const state_machine_options& options);
  messages::result<void> shorten_file(const data_directory& directory,
                                      const state_machine_options& options);
  messages::result<void> match_with(const log_view& log);
  messages::result<void> load(const snapshot_file& snapshot);
  messages::result<void> read_meta();
  messages::result<void> bring_up_to_date();
  messages::result<void> mark_in_use(const log_view& log);
  void finish_reap(tombstone_reap reap);
  messages::result<void> advance_mark(log_position reached);
  void report_policy(std::uint64_t index) const;

  std::filesystem::path marker_;
  snapshot_store snapshots_;
  std::unique_ptr<environment> env_;
  mutable std::mutex installing_;  // a snapshot must not copy half of an installation
  log_position applied_;
  std::uint64_t index_lead_ = 0;  // see meta_rows
  messages::RaftConfiguration configuration_;
  messages::log_index configuration_index_;
  commit_mark mark_;
  std::optional<owned_descriptor> open_marker_;
  replay_plan replay_;
  bool is_complete_ = false;
  std::function<void(std::uint64_t)> policy_observer_;
  std::uint64_t cluster_id_ = 0;
  messages::history_facts facts_;
  std::uint64_t policy_index_ = 0;
  opening_report report_;
  bool is_catalog_followed_ = false;
  bool sound_ = false;  // open, and no write has failed: a clean close may say so
};

}  // namespace troupe::storage
