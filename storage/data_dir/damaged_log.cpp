#include "storage/data_dir/damaged_log.hpp"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <system_error>

#include "messages/error_reason.hpp"
#include "storage/data_dir/damaged_files.hpp"
#include "storage/data_dir/remedy.hpp"
#include "storage/log/end_mark.hpp"
#include "storage/log/log_recovery.hpp"
#include "storage/log/log_repair.hpp"

namespace troupe::storage {

using messages::failure;
using messages::log_index;
using messages::result;

namespace {

// Agrees with any state.
class unknown_log final : public log_view {
 public:
  log_index first_index() const override { return {1}; }
  log_index last_index() const override { return {UINT64_MAX}; }
  log_index snapshot_index() const override { return {}; }
  messages::term snapshot_term() const override { return {}; }
  std::optional<messages::term> term_at(log_index /*index*/) const override { return {}; }
  std::vector<messages::LogEntry> entries(log_index /*from*/, std::size_t /*count_max*/,
                                          std::size_t /*bytes_max*/) const override {
    return {};
  }
};

// Otherwise the damage is in the format file, or nothing is left to repair.
bool has_damaged_segments(log_files& files) {
  const auto names = files.list();
  if (!names || std::ranges::none_of(*names, is_segment))
    return false;
  const auto found = recover_log(files, raft_log_options().sector_bytes);
  return !found && is_damage(found.error());
}

// The originals stay until the repair has replaced them. Hard links need no space, but the end mark
// is overwritten in place.
result<std::filesystem::path> keep_damaged_log(const data_directory& directory,
                                               const failure& why) {
  auto kept = set_aside(directory, {}, why.detail);
  if (!kept)
    return kept;
  for (const auto& from : {directory.log(), directory.snapshots()}) {
    const auto to = *kept / from.filename();
    std::error_code error;
    std::filesystem::create_directory(to, error);
    for (const auto& file : std::filesystem::directory_iterator(from, error)) {
      const auto name = file.path().filename();
      if (name != end_mark_name)
        std::filesystem::create_hard_link(file, to / name, error);
      if ((name == end_mark_name || error) && file.is_regular_file(error))
        std::filesystem::copy_file(file, to / name, error);
      if (error)
        break;
    }
    if (error)
      return file_failure(error.value(), "copying " + from.string() + " to", to);
  }
  return kept;
}

std::string describe_repair(const log_repair& repair) {
  if (repair.is_lossless)
    return "nothing is lost, and the log now starts after entry " +
           std::to_string(repair.state.index.value);
  return "acknowledged writes after entry " + std::to_string(repair.last_index()) +
         " may be missing from this server (dropped log entries: " +
         (repair.dropped == 0 ? "unknown" : "at least " + std::to_string(repair.dropped)) + ")";
}

}  // namespace

result<std::unique_ptr<state_machine>> open_state_without_log(
    const data_directory& directory, const state_machine_options& options) {
  return state_machine::open(directory, unknown_log(), options);
}

result<std::unique_ptr<raft_log>> open_or_repair_log(const data_directory& directory,
                                                     const state_machine_options& options,
                                                     bool accepts_loss,
                                                     std::vector<std::string>& warnings) {
  auto log = raft_log::open(directory);
  const auto files = open_log_files(directory.log());
  if (log || !is_damage(log.error()) || !has_damaged_segments(*files))
    return log;
  const auto machine = open_state_without_log(directory, options);
  if (!machine)
    return machine.error();
  const auto& report = (*machine)->report();
  warnings.insert(warnings.end(), report.rejected.begin(), report.rejected.end());
  const auto repair = plan_log_repair(*files, (*machine)->applied());
  if (!repair)
    return repair.error();
  auto found = log.error().detail + "; " + describe_repair(*repair);
  if (!repair->is_lossless && !accepts_loss) {
    if (repair->last_index() > 0)
      found += ". If it is the only voter, `troupe data-dir recover -force " +
               directory.path().string() + "` lets it continue without them";
    return with_detail(log.error(), found);
  }
  if (!report.rebuilt && repair->state.index.value > 0) {
    if (const auto taken = (*machine)->take_snapshot(); !taken)
      return taken.error();
  }
  const auto kept = keep_damaged_log(directory, log.error());
  if (!kept)
    return kept.error();
  if (auto repaired = repair_log(*files, *repair); !repaired)
    return repaired.error();
  warnings.push_back(found + ". The damaged part is not used");
  return raft_log::open(directory);
}

}  // namespace troupe::storage
