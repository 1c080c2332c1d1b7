#include "storage/log/log_repair.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "messages/error_reason.hpp"
#include "storage/log/end_mark.hpp"
#include "storage/log/log_recovery.hpp"
#include "storage/log/segment_format.hpp"

namespace troupe::storage {

using messages::errc;
using messages::failure;
using messages::LogEntry;
using messages::result;

namespace {

// What consecutive intact batches say about the log. An entry replaces all from its index on, so
// they determine the log from the lowest index that they write, whatever preceded them.
struct intact_run {
  bool is_trusted = false;
  std::optional<std::uint64_t> last_index;
  std::optional<bool> matches_state;  // unset: it does not write the state's entry
  std::vector<LogEntry> entries;      // after the state, without a hole
};

class damage_survey {
 public:
  damage_survey(log_position state, end_mark mark, std::size_t sector_bytes)
      : state_(state),
        mark_(std::move(mark)),
        sector_bytes_(sector_bytes),
        hard_state_(mark_.hard_state) {}

  // False: a record has valid checksums, but this version cannot read it.
  bool read(std::uint64_t segment, std::string_view bytes);
  log_repair finish();

 private:
  bool take(const log_record& record);
  void take(LogEntry entry);
  void end_run();

  log_position state_;
  end_mark mark_;
  std::size_t sector_bytes_;
  messages::HardState hard_state_;  // the newest one known
  intact_run run_;
  std::vector<LogEntry> salvaged_;  // of the last run that matched the state
  std::uint64_t segment_ = 0;
  std::uint64_t batch_ = 0;  // the last intact one
  bool ends_in_damage_ = true;
};

bool damage_survey::read(std::uint64_t segment, std::string_view bytes) {
  segment_ = segment;
  ends_in_damage_ = true;  // a segment is created with its first batch
  for (std::optional at = segment_first_line.size(); at;) {
    const auto batch = decode_batch(bytes, segment, *at);
    if (!batch || batch->number <= batch_) {
      const auto later = find_later_batch(bytes, segment, *at, batch_ + 1);
      ends_in_damage_ |= later || !is_torn_batch(bytes, segment, *at, sector_bytes_);
      at = later;
      continue;
    }
    if (batch->number != batch_ + 1)
      end_run();
    // A gap may have held a vote, which only the mark or a segment's first batch repeats. Beyond
    // the mark it may also be a torn write, in which a stored value looks like a batch.
    run_.is_trusted |= *at == segment_first_line.size() || batch->number - 1 <= mark_.batch;
    batch_ = batch->number;
    if (run_.is_trusted &&
        !std::ranges::all_of(batch->records, [this](const auto& one) { return take(one); }))
      return false;
    ends_in_damage_ = false;
    at = batch->end;
  }
  return true;
}

bool damage_survey::take(const log_record& record) {
  switch (record.kind) {
    case record_kind::opening:
      run_.last_index = decode_number(record.payload);
      return run_.last_index.has_value();
    case record_kind::cut:
      if (decode_position(record.payload) == state_)
        run_.matches_state = true;
      return true;
    case record_kind::reset: {
      const auto position = decode_position(record.payload);
      run_.entries.clear();
      run_.last_index = position.value_or(log_position()).index.value;
      run_.matches_state = position == state_;
      return position.has_value();
    }
    case record_kind::hard_state:
      return batch_ <= mark_.batch || decode_message(record.payload, hard_state_);
    case record_kind::entry: {
      LogEntry entry;
      if (!decode_message(record.payload, entry))
        return false;
      take(std::move(entry));
      return true;
    }
  }
  return false;
}

void damage_survey::take(LogEntry entry) {
  run_.last_index = entry.index();
  if (entry.index() <= state_.index.value) {
    run_.entries.clear();
    run_.matches_state = log_position{{entry.index()}, {entry.term()}} == state_;
  } else if (const auto before = entry.index() - state_.index.value - 1;
             before <= run_.entries.size()) {
    run_.entries.resize(before);
    run_.entries.push_back(std::move(entry));
  }
}

// Each segment repeats the last cut, so a run may match the state and have no entry after it.
void damage_survey::end_run() {
  if (run_.matches_state.value_or(false) && !run_.entries.empty())
    salvaged_ = std::move(run_.entries);
  run_ = {};
}

log_repair damage_survey::finish() {
  // Recovery ignores the segments before a missing number.
  log_repair repair{.state = state_,
                    .entries = {},
                    .hard_state = hard_state_,
                    .segment = segment_ + 2,
                    .batch = std::max(batch_, mark_.batch) + 1};
  const auto last = run_.last_index.value_or(mark_.last.index.value);
  if (batch_ < mark_.batch) {
    repair.is_lossless = mark_.is_closed && mark_.last == state_;
  } else if (run_.is_trusted && !ends_in_damage_ && run_.matches_state.value_or(true) &&
             last == state_.index.value + run_.entries.size()) {
    repair.is_lossless = true;
    repair.entries = std::exchange(run_.entries, {});
  }
  // An empty log would need first_servers, which the mark lacks.
  if (repair.is_lossless && repair.last_index() > 0)
    return repair;
  end_run();
  repair.is_lossless = false;
  repair.entries = std::move(salvaged_);
  const auto former_last = batch_ < mark_.batch ? mark_.last.index.value : last;
  repair.dropped = former_last - std::min(former_last, repair.last_index());
  if (hard_state_.term() < state_.term.value) {
    repair.hard_state.set_term(state_.term.value);
    repair.hard_state.clear_voted_for();
  }
  repair.hard_state.clear_first_servers();
  repair.hard_state.set_refilling(true);
  return repair;
}

}  // namespace

result<log_repair> plan_log_repair(log_files& files, log_position state,
                                   const raft_log_options& options) {
  const auto names = files.list();
  if (!names)
    return names.error();
  auto mark = read_end_mark(files);
  if (!mark)
    return mark.error();
  damage_survey survey(state, std::move(*mark), options.sector_bytes);
  for (const auto segment : segment_numbers(*names)) {
    const auto name = segment_name(segment);
    const auto bytes = read_log_file(files, name);
    if (!bytes)
      return bytes.error();
    if (!survey.read(segment, *bytes))
      return failure{errc::corrupt,
                     "the Raft log " + files.path_of(name).string() +
                         " has a record that this version does not know",
                     messages::error_reason::version_mismatch};
  }
  return survey.finish();
}

result<void> repair_log(log_files& files, const log_repair& repair) {
  auto batch = opening_batch(repair.state.index, repair.state, repair.hard_state);
  for (const auto& entry : repair.entries) {
    batch.add(record_kind::entry, entry);
    if (batch.bytes() > INT32_MAX)  // offsets in a segment have 32 bits
      return failure{errc::corrupt, "the Raft log is damaged, and too long to be repaired"};
  }
  std::string bytes(segment_first_line);
  bytes += batch.finish(repair.segment, segment_first_line.size(), repair.batch);
  const auto file = create_durably(files, segment_name(repair.segment), bytes);
  return file ? result<void>() : file.error();
}

}  // namespace troupe::storage
