#include "storage/state_machine.hpp"

#include <algorithm>
#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <unistd.h>

#include "messages/cluster/feature_level.hpp"
#include "messages/cluster/latest_feature_level.hpp"
#include "messages/error_reason.hpp"
#include "messages/limits/raft.hpp"
#include "messages/version.hpp"
#include "storage/apply.hpp"
#include "storage/assembly/tables.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/entity_indexes.hpp"
#include "storage/catalog/service_failover.hpp"
#include "storage/cluster/history_rows.hpp"
#include "storage/data_dir/checked_file.hpp"
#include "storage/data_dir/damaged_files.hpp"
#include "storage/data_dir/disk_reserve.hpp"
#include "storage/data_dir/remedy.hpp"
#include "storage/kv_history/record_change.hpp"
#include "storage/lmdb/free_pages.hpp"
#include "storage/log_command.hpp"
#include "storage/meta.hpp"
#include "storage/state_migration.hpp"
#include "storage/timeline/timeline_rows.hpp"

namespace troupe::storage {

using messages::CommandResult;
using messages::errc;
using messages::failure;
using messages::log_index;
using messages::LogEntry;
using messages::result;

namespace {

// The marker of releases up to 0.10.0, which has no hash.
constexpr std::string_view closed_cleanly = "closed cleanly\n";
constexpr auto state_hash_field = "sha256";
// For 0.11.0, which has no commit mark.
constexpr auto replay_target_field = "replay_target";
constexpr std::string_view in_use = "in use\n";

failure unknown_entry(const LogEntry& entry, const std::string& what) {
  return {errc::corrupt,
          "log entry " + std::to_string(entry.index()) + " holds " + what +
              " that this version does not know: start a newer version",
          messages::error_reason::version_mismatch};
}

static_assert(log_entry_format == messages::configuration_format(messages::latest_feature_level));
static_assert(state_format == state_format_at(messages::latest_feature_level));

void use_feature_level(apply_context& batch, unsigned level) {
  if (level <= messages::compatible_feature_level)
    return;
  const auto former = meta_number(batch.txn(), meta_rows::format);
  if (former >= state_format_at(level))
    return;
  batch.txn().put<meta_table>(meta_rows::format, number_key(state_format_at(level)));
  if (former < state_format_at(failover_meta_feature_level))
    record_earlier_failovers(batch);
}

result<CommandResult> apply_configuration(apply_context& batch, const LogEntry& entry) {
  messages::RaftConfiguration configuration;
  if (!configuration.ParseFromString(entry.data()))
    return failure{errc::corrupt, "log entry " + std::to_string(entry.index()) +
                                      " is damaged: not a valid Raft configuration"};
  messages::RaftConfiguration former;
  former.ParseFromString(batch.txn().get<meta_table>(meta_rows::configuration).value_or(""));
  note_servers(batch, former, configuration);
  use_feature_level(batch, configuration.feature_level());
  batch.txn().put<meta_table>(meta_rows::configuration, entry.data());
  batch.txn().put<meta_table>(meta_rows::configuration_index, number_key(entry.index()));
  return CommandResult();
}

CommandResult apply_logged_command(apply_context& batch, messages::Command& command) {
  // An older leader logs the rows of any snapshot.
  use_feature_level(batch, needed_vocabulary(command));
  if (command.has_author()) {
    batch.kv_change().accessor_id = std::move(*command.mutable_author()->mutable_accessor_id());
    batch.kv_change().kind = command.author().cause();
  }
  auto outcome = apply_command(batch, command);
  record_kv_change(batch);
  return outcome;
}

result<CommandResult> apply_entry(apply_context& batch, const LogEntry& entry, bool is_awaited) {
  if (entry.format() > log_entry_format)
    return unknown_entry(entry, "a format (" + std::to_string(entry.format()) + ")");
  batch.start(entry.index(), is_awaited, entry.written_at_ms());
  switch (entry.kind()) {
    case LogEntry::COMMAND: {
      auto command = from_log(entry);
      if (!command)
        return command.error();
      return *command ? apply_logged_command(batch, **command)
                      : refused("failed to decode the command in the Raft log");
    }
    case LogEntry::NOOP:
      if (!entry.data().empty())
        note_leader(batch, entry.data(), entry.term());
      return CommandResult();
    case LogEntry::CONFIGURATION:
      return apply_configuration(batch, entry);
    default:
      return unknown_entry(entry, "an entry type");
  }
}

}  // namespace

// -- opening -----------------------------------------------------------------------

result<std::unique_ptr<state_machine>> state_machine::open(const data_directory& directory,
                                                           const log_view& log,
                                                           const state_machine_options& options) {
  auto snapshots = snapshot_store::open(directory);
  if (!snapshots)
    return snapshots.error();
  if (auto settled = snapshots->settle(log.snapshot_index()); !settled)
    return settled.error();
  std::unique_ptr<state_machine> machine(new state_machine(directory, std::move(*snapshots)));
  if (auto opened = machine->open_state(directory, options); !opened)
    return opened.error();
  if (auto matched = machine->match_with(log); !matched)
    return matched.error();
  auto& report = machine->report_;
  if (!report.rebuilt) {  // the next crash would need it
    if (const auto newest = machine->snapshots_.newest_valid(report.rejected))
      report.intact_snapshot = newest->position.index;
    report.needs_snapshot = !report.rejected.empty();
    if (auto shortened = machine->shorten_file(directory, options); !shortened)
      return shortened.error();
  } else {
    report.intact_snapshot = report.restored_from.index;
  }
  // From here on commits are not synced.
  if (auto marked = machine->mark_in_use(log); !marked)
    return marked.error();
  machine->sound_ = true;
  return machine;
}

result<void> state_machine::mark_in_use(const log_view& log) {
  if (log.last_index().value == 0)  // the next entries may be another cluster's
    mark_ = {};
  replay_ = plan_replay(mark_, applied_, log);
  if (mark_.position.index < applied_.index)
    mark_.position = applied_;
  if (auto written = write_checked_file(marker_, mark_fields(mark_)); !written)
    return written;
  if (!open_marker_.emplace(::open(marker_.c_str(), O_WRONLY | O_CLOEXEC)).valid())
    return file_failure(errno, "opening", marker_);
  return {};
}

// A damaged state is as good as none: it can be made anew.
result<void> state_machine::open_state(const data_directory& directory,
                                       const state_machine_options& options) {
  const auto closed = verify_closed_state(directory);
  if (!closed || *closed) {
    auto opened = closed ? open_environment(directory, options) : result<void>(closed.error());
    if (opened)
      opened = read_meta();
    if (opened || !is_damage(opened.error()))
      return opened;
    env_.reset();
    const auto kept =
        set_aside(directory, {directory.state_marker(), directory.state()}, opened.error().detail);
    if (!kept)
      return kept.error();
    report_.rejected.push_back(opened.error().detail);
  }
  if (auto discarded = discard_state(directory); !discarded)
    return discarded;
  return rebuild(directory, options);
}

// Holes free the space while the server runs, but not on every file system, and they leave the
// length that a hash and a backup read.
result<void> state_machine::shorten_file(const data_directory& directory,
                                         const state_machine_options& options) {
  constexpr std::uint64_t tolerated_bytes = std::uint64_t{4} << 20U;
  const auto used = footprint();
  if (!used)
    return used.error();
  const auto file = env_->path();
  const auto copy = directory.state() / "data.tmp";
  std::error_code error;
  const auto length = std::filesystem::file_size(file, error);
  if (error || length <= (2 * (used->tables + used->staged)) + tolerated_bytes)
    return {};
  // After a crash from here on, the folder is discarded with the copy.
  if (auto marked = write_checked_file(marker_, mark_fields(mark_)); !marked)
    return marked;
  const owned_descriptor out(::open(copy.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!out.valid() || !env_->copy_to(out.value())) {  // without room, the file stays as it is
    std::filesystem::remove(copy, error);
    return {};
  }
  env_.reset();
  std::filesystem::rename(copy, file, error);
  if (error)
    return file_failure(error.value(), "writing", file);
  return open_environment(directory, options);
}

// False: it was not closed cleanly. Fails with errc::corrupt if it has changed since.
result<bool> state_machine::verify_closed_state(const data_directory& directory) {
  const auto file = directory.state() / "data.mdb";
  const auto text = read_if_present(marker_);
  if (!text)
    return text.error();
  const auto marker = parse_checked_file(*text);
  if (marker)
    mark_ = read_mark(*marker, marker->contains(state_hash_field));
  std::error_code error;
  if (!std::filesystem::exists(file, error))
    return false;
  if (!marker || !marker->contains(state_hash_field))
    return *text == closed_cleanly;
  const auto digest = file_digest(file);
  if (!digest)
    return digest.error();
  if (*digest != marker->at(state_hash_field))
    return failure{errc::corrupt, "the state " + file.string() +
                                      " is damaged: it has changed since the server stopped"};
  return true;
}

result<void> state_machine::open_environment(const data_directory& directory,
                                             const state_machine_options& options) {
  auto env = environment::open({.path = directory.state(),
                                .map_bytes = options.map_bytes,
                                .sync = durability::process_only,
                                .tables = state_tables,
                                .paired = true});
  if (!env)
    return env.error();
  env_ = std::move(*env);
  return use_right_tables(*env_);
}

// The marker goes first: a start that is cut short half way is not believed either.
result<void> state_machine::discard_state(const data_directory& directory) {
  std::error_code error;
  std::filesystem::remove(marker_, error);
  if (error)
    return file_failure(error.value(), "removing", marker_);
  if (auto synced = sync_directory(directory.path()); !synced)
    return synced;
  std::filesystem::remove_all(directory.state(), error);
  if (error)
    return file_failure(error.value(), "removing", directory.state());
  return {};
}

result<void> state_machine::rebuild(const data_directory& directory,
                                    const state_machine_options& options) {
  report_.rebuilt = true;
  const auto snapshot = snapshots_.newest_valid(report_.rejected);
  if (snapshot) {
    report_.restored_from = snapshot->position;
    if (auto copied = copy_snapshot(snapshot->path, directory.state() / "data.mdb"); !copied)
      return copied;
  }
  if (auto opened = open_environment(directory, options); !opened)
    return opened;
  if (snapshot)
    return read_meta();
  auto txn = write_transaction::open(*env_);
  if (!txn)
    return txn.error();
  migrate(*txn);  // of nothing: it says which format this is
  txn->put<index_table>(index_names::forgotten_removals, 0);
  write_applied(*txn, {});
  if (auto committed = txn->commit(); !committed)
    return committed.error();
  return read_meta();
}

// A snapshot that was adopted but not yet restored when the process ended stands before the cut: it
// is restored now.
result<void> state_machine::match_with(const log_view& log) {
  const auto cut = log.snapshot_index();
  if (applied_.index < cut) {
    const auto snapshot = snapshots_.newest_valid(report_.rejected);
    if (!snapshot || snapshot->position.index < cut) {
      if (auto readable = snapshots_.check_readable(); !readable)
        return readable;
      std::string why = "the Raft log begins after entry " + std::to_string(cut.value) +
                        ", but no intact snapshot reaches that index";
      for (const auto& rejected : report_.rejected)
        why += "; " + rejected;
      return failure{errc::corrupt, why};
    }
    report_.rebuilt = true;
    report_.restored_from = snapshot->position;
    if (auto loaded = load(*snapshot); !loaded)
      return loaded.error();
  }
  if (applied_.index > log.last_index())
    return failure{errc::corrupt,
                   "the state has applied entry " + std::to_string(applied_.index.value) +
                       ", but the Raft log ends at " + std::to_string(log.last_index().value) +
                       ": log entries were lost"};
  const auto in_log = log.term_at(applied_.index);
  if (in_log && *in_log != applied_.term)
    return failure{errc::corrupt, "the state and the Raft log differ at entry " +
                                      std::to_string(applied_.index.value) +
                                      ": they come from different servers"};
  return {};
}

result<void> state_machine::load(const snapshot_file& snapshot) {
  const std::lock_guard lock(installing_);
  const auto loaded = load_snapshot(snapshot.path, *env_, [this](write_transaction& txn) {
    migrate(txn);
    note_untracked_writes(txn);
    report_policy(read_policy_index(txn));
  });
  return loaded ? read_meta() : loaded;
}

// Another version has written the state.
result<void> state_machine::bring_up_to_date() {
  // This commit is not synced either: a crash must not leave half of it to be believed.
  if (auto marked = write_durably(marker_, in_use); !marked)
    return marked;
  auto txn = write_transaction::open(*env_);
  if (!txn)
    return txn.error();
  migrate(*txn);
  if (!is_catalog_counted(*txn))
    count_catalog(*txn);
  note_untracked_writes(*txn);
  return txn->commit();
}

result<void> state_machine::read_meta() {
  auto txn = read_transaction::open(*env_);
  if (!txn)
    return txn.error();
  if (auto known = check_state_format(*txn, env_->path()); !known)
    return known.error();
  applied_ = applied_position(*txn);
  index_lead_ = meta_number(*txn, meta_rows::index_lead);
  configuration_index_ = {meta_number(*txn, meta_rows::configuration_index)};
  cluster_id_ = meta_number(*txn, meta_rows::cluster_id);
  facts_ = read_history_facts(*txn);
  policy_index_ = read_policy_index(*txn);
  configuration_.Clear();
  const auto raw = txn->get_raw<meta_table>(meta_rows::configuration);
  if (raw && !decode_value(*raw, configuration_))
    txn->fail_damaged(meta_table::name, meta_rows::configuration);
  if (const auto& failed = txn->failed())
    return *failed;
  const bool is_outdated =
      needs_migration(*txn) || !is_catalog_counted(*txn) || has_untracked_writes(*txn);
  return is_outdated ? bring_up_to_date() : result<void>();
}

// -- applying ------------------------------------------------------------------------

result<applied_batch> state_machine::apply(entry_list entries, log_index awaited_from) {
  applied_batch out;
  if (entries.empty())
    return out;
  auto txn = write_transaction::open(*env_);
  if (!txn)
    return txn.error();
  apply_context batch(*txn, out.changes, is_catalog_followed_);
  batch.index_lead(index_lead_);
  out.results.reserve(entries.size());
  auto expected = applied_.index.value;
  const LogEntry* configuration = nullptr;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const LogEntry& entry = entries[i];
    messages::ensure(entry.index() == ++expected);
    auto applied = apply_entry(batch, entry, entry.index() >= awaited_from.value);
    if (!applied)
      return std::move(applied).error();
    batch.end_entry();
    record_entry(batch, entry,
                 entry.term() != (i > 0 ? entries[i - 1].term() : applied_.term.value));
    applied->set_index(entry.index());
    out.results.push_back(std::move(*applied));
    if (entry.kind() == LogEntry::CONFIGURATION)
      configuration = &entry;
  }
  batch.finish();
  const log_position reached{{entries.back().index()}, {entries.back().term()}};
  write_applied(*txn, reached);
  const auto cluster = cluster_id_ != 0 ? cluster_id_ : meta_number(*txn, meta_rows::cluster_id);
  const auto facts = read_history_facts(*txn, facts_.rules);
  const auto policy_index = std::max(policy_index_, batch.access_reduced_at());
  write_policy_index(*txn, policy_index);
  if (auto marked = advance_mark(reached); !marked)
    return marked.error();
  report_policy(policy_index);
  if (auto committed = txn->commit(); !committed) {
    sound_ = false;
    return committed.error();
  }
  applied_ = reached;
  cluster_id_ = cluster;
  facts_ = facts;
  policy_index_ = policy_index;
  index_lead_ = batch.index_lead();
  if (configuration != nullptr) {
    configuration_.ParseFromString(configuration->data());
    configuration_index_ = {configuration->index()};
  }
  if (batch.unfinished_reap())
    finish_reap(*batch.unfinished_reap());
  return out;
}

// If a commit fails, the next reap removes the rest.
void state_machine::finish_reap(tombstone_reap reap) {
  for (bool has_more = true; has_more;) {
    auto txn = write_transaction::open(*env_);
    if (!txn)
      return;
    has_more = reap.erase_some(*txn);
    if (!txn->commit())
      return;
  }
}

result<void> state_machine::replay(const log_view& log, log_index last) {
  while (applied_.index < last) {
    const auto count = std::min<std::size_t>(messages::limits::apply_batch_entries_max,
                                             last.value - applied_.index.value);
    const auto entries = log.entries({applied_.index.value + 1}, count,
                                     messages::limits::raft_bytes_per_message_max);
    if (entries.empty())
      return failure{errc::corrupt, "an unapplied entry is missing from the Raft log"};
    if (auto applied = apply(entries, {UINT64_MAX}); !applied)
      return applied.error();
  }
  return {};
}

// Before the batch becomes visible. A replay leaves the mark as it is.
result<void> state_machine::advance_mark(log_position reached) {
  if (reached.index <= mark_.position.index && !is_complete_)
    return {};
  mark_ = {reached, is_complete_};
  const auto text = with_checksum_line(mark_fields(mark_));
  const auto written = ::pwrite(open_marker_->value(), text.data(), text.size(), 0);
  if (written != std::ssize(text))
    return file_failure(written < 0 ? errno : ENOSPC, "writing", marker_);
  return {};
}

void state_machine::observe_policy(std::function<void(std::uint64_t)> observer) {
  policy_observer_ = std::move(observer);
  report_policy(policy_index_);
}

void state_machine::report_policy(std::uint64_t index) const {
  if (policy_observer_)
    policy_observer_(index);
}

// -- snapshots -----------------------------------------------------------------------

result<snapshot_file> state_machine::take_snapshot() const {
  const std::lock_guard lock(installing_);
  return snapshots_.take(*env_);
}

result<state_footprint> state_machine::footprint() const {
  auto txn = read_transaction::open(*env_);
  if (!txn)
    return txn.error();
  state_footprint found{.tables = bytes_of_tables(*txn), .file = allocated_bytes(*env_)};
  if (txn->contains<meta_table>(meta_rows::restore)) {
    txn->change_tables();
    found.staged = bytes_of_tables(*txn);
  }
  return txn->failed() ? result<state_footprint>(*txn->failed()) : found;
}

result<std::uint64_t> state_machine::release_free_pages(std::uint64_t first_page) const {
  return storage::release_free_pages(*env_, first_page);
}

result<change_set> state_machine::restore(const snapshot_file& snapshot) {
  const auto kept = snapshots_.promote(snapshot);
  if (!kept)
    return kept.error();
  // The log no longer follows them, and the new tables need their space.
  snapshots_.remove_before(kept->position.index, true);
  if (auto loaded = process_disk_reserve().retry_while_full([&] { return load(*kept); }); !loaded) {
    sound_ = false;
    return loaded.error();
  }
  change_set changes;
  changes.touch_everything();
  return changes;
}

// Whatever fails here costs only a rebuild at the next start.
state_machine::~state_machine() {
  if (!sound_ || !env_->sync())
    return;
  const auto file = env_->path();
  env_.reset();
  const auto digest = file_digest(file);
  if (!digest)
    return;
  auto fields = mark_fields(mark_);
  fields[state_hash_field] = *digest;
  fields[replay_target_field] = std::to_string(replay_.target.index.value);
  [[maybe_unused]] const auto marked = write_checked_file(marker_, fields);
}

}  // namespace troupe::storage
