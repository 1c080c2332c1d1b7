#include "storage/data_dir/server_storage.hpp"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "messages/cluster/cluster_id.hpp"
#include "messages/error_reason.hpp"
#include "storage/data_dir/damaged_files.hpp"
#include "storage/data_dir/damaged_log.hpp"
#include "storage/data_dir/remedy.hpp"
#include "storage/log/end_mark.hpp"

namespace troupe::storage {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

// A server that may have lost acknowledged entries must not vote until it has them again.
result<void> mark_as_refilling(raft_log& log, messages::HardState hard_state) {
  hard_state.set_refilling(true);
  return log.append({}, hard_state);
}

result<void> open_log_and_state(const data_directory& directory,
                                const state_machine_options& options, on_damage policy,
                                server_storage& into) {
  const bool accepts_loss = into.identity.has_other_voters || policy != on_damage::refetch;
  const auto earlier_copies = damaged_copies(directory);
  auto log = open_or_repair_log(directory, options, accepts_loss, into.warnings);
  if (!log)
    return log.error();
  const auto last = (*log)->view().last_index().value;
  if (const auto torn = (*log)->torn_bytes(); torn > 0)
    into.warnings.push_back("discarded " + std::to_string(torn) +
                            " bytes of an interrupted write after Raft log entry " +
                            std::to_string(last));
  if (into.identity.has_other_voters && last == 0) {
    if (auto marked = mark_as_refilling(**log, (*log)->hard_state()); !marked)
      return marked;
  }
  auto machine = state_machine::open(directory, (*log)->view(), options);
  if (!machine)
    return machine.error();
  const auto& rejected = (*machine)->report().rejected;
  into.warnings.insert(into.warnings.end(), rejected.begin(), rejected.end());
  for (const auto& folder : damaged_copies(directory)) {
    if (policy != on_damage::inspect && std::ranges::count(earlier_copies, folder) == 0)
      into.warnings.push_back("the damaged files are kept in " + folder.string());
  }
  into.log = std::move(*log);
  into.machine = std::move(*machine);
  return {};
}

// The marker goes last, so that a crash in between repeats the whole step.
result<void> start_over(const data_directory& directory, server_storage& into) {
  const auto reason = read_small_file(directory.refetch_marker());
  messages::HardState hard_state;  // its term keeps a deposed leader out
  if (const auto former = raft_log::open(directory))
    hard_state = (*former)->hard_state();
  else if (const auto mark = read_end_mark(*open_log_files(directory.log())))
    hard_state = mark->hard_state;
  hard_state.clear_first_servers();
  const auto kept = set_aside(
      directory,
      {directory.state_marker(), directory.state(), directory.snapshots(), directory.log()},
      reason);
  if (!kept)
    return kept.error();
  auto log = raft_log::open(directory);
  if (!log)
    return log.error();
  if (auto marked = mark_as_refilling(**log, hard_state); !marked)
    return marked;
  std::error_code error;
  std::filesystem::remove(directory.refetch_marker(), error);
  if (error)
    return file_failure(error.value(), "removing", directory.refetch_marker());
  into.warnings.push_back(reason + "; the log, state and snapshots were moved to " +
                          kept->string());
  return sync_directory(directory.path());
}

result<void> open_or_start_over(const data_directory& directory,
                                const state_machine_options& options, on_damage policy,
                                server_storage& into) {
  std::error_code ignored;
  if (!std::filesystem::exists(directory.refetch_marker(), ignored)) {
    auto opened = open_log_and_state(directory, options, policy, into);
    if (opened || !is_damage(opened.error()) || !into.identity.has_other_voters ||
        policy != on_damage::refetch)
      return opened;
    if (auto requested = request_refetch(directory, opened.error().detail); !requested)
      return requested;
  } else if (policy != on_damage::refetch) {
    return failure{errc::corrupt, read_small_file(directory.refetch_marker())};
  }
  if (auto emptied = start_over(directory, into); !emptied)
    return emptied;
  return open_log_and_state(directory, options, policy, into);
}

}  // namespace

result<server_storage> open_server_storage(const data_directory& directory,
                                           const state_machine_options& options, on_damage policy) {
  server_storage opened;
  const auto identity_file = directory.cluster_identity();
  std::error_code ignored;
  const bool was_member = std::filesystem::exists(identity_file, ignored);
  const auto text = read_if_present(identity_file);
  if (!text)
    return with_detail(text.error(), remedy_at_start(text.error()));
  if (const auto identity = parse_cluster_identity(*text))
    opened.identity = *identity;
  else if (was_member)
    opened.warnings.push_back(identity_file.string() + " is damaged, and will be written again");
  if (auto done = open_or_start_over(directory, options, policy, opened); !done)
    return with_detail(done.error(), remedy_at_start(done.error()));
  const bool is_empty = opened.log->view().last_index().value == 0;
  const bool is_refilling = opened.log->hard_state().refilling();
  opened.is_new = is_empty && !was_member && !is_refilling;
  if (is_refilling && !is_empty && opened.identity.has_other_voters && policy == on_damage::refetch)
    opened.warnings.emplace_back("this server does not vote until a leader has refilled its log");
  if (!is_empty || !was_member)
    return opened;
  const auto found = "this server belongs to cluster " +
                     messages::cluster_id_text(opened.identity.id) + " and has no Raft log";
  const auto to_bootstrap =
      "To bootstrap a new cluster instead, run `troupe data-dir recover -reset " +
      directory.path().string() + "`.";
  if (!is_refilling)
    return failure{errc::corrupt, found + ", and no other server is known to have its data. " +
                                      to_bootstrap + " Then restore a backup."};
  opened.warnings.push_back(found + ": it does not vote until a leader has sent it the data. " +
                            to_bootstrap);
  return opened;
}

result<void> request_refetch(const data_directory& directory, std::string_view reason) {
  return write_durably(directory.refetch_marker(), reason);
}

}  // namespace troupe::storage
