#include "storage/log/log_recovery.hpp"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

#include "messages/error_reason.hpp"
#include "storage/log/end_mark.hpp"
#include "storage/log/segment_format.hpp"

namespace troupe::storage {

using messages::errc;
using messages::failure;
using messages::HardState;
using messages::log_index;
using messages::LogEntry;
using messages::result;

namespace {

constexpr std::string_view segment_suffix = ".segment";
constexpr std::size_t number_digits = 12;

std::optional<std::uint64_t> segment_number(std::string_view name) {
  if (name.size() != number_digits + segment_suffix.size() || !name.ends_with(segment_suffix))
    return std::nullopt;
  std::uint64_t number = 0;
  const char* end = name.data() + number_digits;
  const auto read = std::from_chars(name.data(), end, number);
  return read.ec == std::errc() && read.ptr == end ? std::optional(number) : std::nullopt;
}

failure damaged(const std::filesystem::path& file, std::uint64_t offset, const std::string& why) {
  return {errc::corrupt, "the Raft log " + file.string() + " is damaged at byte " +
                             std::to_string(offset) + ": " + why};
}

// The newest segments without a gap. What is older was to be removed.
std::vector<std::uint64_t> newest_run(const std::vector<std::string>& names) {
  auto run = segment_numbers(names);
  for (auto at = run.size(); at > 1; --at) {
    if (run[at - 2] + 1 != run[at - 1]) {
      run.erase(run.begin(), run.begin() + static_cast<std::ptrdiff_t>(at - 1));
      break;
    }
  }
  return run;
}

class recovery {
 public:
  recovery(log_files& files, std::size_t sector_bytes)
      : files_(files), sector_bytes_(sector_bytes) {}

  result<void> read(std::uint64_t segment);
  result<void> check_end(const end_mark& mark) const;
  result<void> settle_last();
  result<recovered_log> finish(const end_mark& mark);

 private:
  // What is wrong with a batch; empty: nothing.
  std::string take(const log_batch& batch);
  std::string take_other(const log_record& record);
  std::string take_entry(const log_record& record, std::vector<entry_place>& places,
                         log_index& first);

  log_files& files_;
  std::size_t sector_bytes_;
  recovered_log found_;
  bool has_begun_ = false;
  bool has_unknown_record_ = false;
  // The segment read last, with what remains to be said of it once it is known whether it is the
  // last one.
  std::uint64_t segment_ = 0;
  std::filesystem::path path_;
  std::string bytes_;
  std::size_t last_batch_ = 0;
  std::size_t end_ = 0;
};

result<void> recovery::read(std::uint64_t segment) {
  const bool is_first = found_.content.segments.empty();
  const auto name = segment_name(segment);
  const auto path = files_.path_of(name);
  auto file = files_.open(name);
  if (!file)
    return file.error();
  const auto size = (*file)->size();
  if (!size)
    return size.error();
  auto bytes = (*file)->read(0, *size);
  if (!bytes)
    return bytes.error();
  if (!bytes->starts_with(segment_first_line))
    return damaged(path, 0, "invalid segment header");

  auto at = segment_first_line.size();
  auto batch = decode_batch(*bytes, segment, at);
  if (!batch || batch->records.empty() || batch->records.front().kind != record_kind::opening)
    return damaged(path, at, "the first batch is incomplete");
  if (is_first)
    found_.next_batch = batch->number;
  else if (batch->number != found_.next_batch)
    return damaged(path_, end_, "an incomplete batch is followed by later entries");

  found_.content.segments[segment] = std::move(*file);
  segment_ = segment;
  path_ = path;
  for (; batch && batch->number == found_.next_batch; batch = decode_batch(*bytes, segment, at)) {
    if (const auto wrong = take(*batch); !wrong.empty()) {
      auto why = damaged(path, at, wrong);
      if (has_unknown_record_)
        why.reason = messages::error_reason::version_mismatch;
      return why;
    }
    ++found_.next_batch;
    last_batch_ = at;
    at = batch->end;
  }
  end_ = at;
  bytes_ = std::move(*bytes);
  return {};
}

std::string recovery::take(const log_batch& batch) {
  std::vector<entry_place> places;
  log_index first;
  for (const auto& record : batch.records) {
    // The places are applied last, so nothing may move the log's start before then.
    if (!places.empty() && (record.kind == record_kind::cut || record.kind == record_kind::reset))
      return "a record is out of sequence";
    const auto wrong =
        record.kind == record_kind::entry ? take_entry(record, places, first) : take_other(record);
    if (!wrong.empty())
      return wrong;
  }
  if (!places.empty())
    found_.content.replace_from(first, places);
  return {};
}

std::string recovery::take_entry(const log_record& record, std::vector<entry_place>& places,
                                 log_index& first) {
  LogEntry entry;
  if (!decode_message(record.payload, entry))
    return "failed to decode an entry";
  const auto& content = found_.content;
  if (places.empty())
    first = {entry.index()};
  const auto text = std::to_string(entry.index());
  if (entry.index() != first.value + places.size() || first <= content.cut_position().index ||
      first.value > content.last().index.value + 1)
    return "entry " + text + " is out of sequence";
  const auto before = places.empty() ? content.term_at({entry.index() - 1}) : places.back().term;
  if (before && entry.term() < before->value)
    return "the term of entry " + text + " decreases";
  places.push_back({.term = {entry.term()},
                    .segment = segment_,
                    .offset = static_cast<std::uint32_t>(record.offset),
                    .bytes = static_cast<std::uint32_t>(record.bytes),
                    .data_bytes = static_cast<std::uint32_t>(entry.data().size())});
  return {};
}

std::string recovery::take_other(const log_record& record) {
  auto& content = found_.content;
  const std::string unreadable = "failed to decode a record";
  switch (record.kind) {
    case record_kind::opening: {
      const auto last = decode_number(record.payload);
      if (!last)
        return unreadable;
      if (!std::exchange(has_begun_, true))
        content.begin_behind({*last});
      else if (*last != content.last().index.value)
        return "the segment is not contiguous with the previous one";
      return {};
    }
    case record_kind::cut:
    case record_kind::reset: {
      const auto position = decode_position(record.payload);
      if (!position)
        return unreadable;
      if (record.kind == record_kind::reset)
        content.reset(*position);
      else if (position->index <= content.last().index)
        content.cut(*position);
      else
        return "it is compacted beyond its last entry";
      return {};
    }
    case record_kind::hard_state:
      return decode_message(record.payload, content.hard_state) ? "" : unreadable;
    case record_kind::entry:
      break;
  }
  has_unknown_record_ = true;
  return "a record has a type that this version does not know";
}

// Only an interrupted write may follow the last whole batch.
result<void> recovery::check_end(const end_mark& mark) const {
  if (find_later_batch(bytes_, segment_, end_, found_.next_batch))
    return damaged(path_, end_, "an incomplete record is followed by later entries");
  if (!is_torn_batch(bytes_, segment_, end_, sector_bytes_))
    return damaged(path_, end_, "the last batch has a wrong checksum");
  if (found_.next_batch > mark.batch)
    return {};
  return failure{errc::corrupt, "the Raft log has lost its end: it had reached entry " +
                                    std::to_string(mark.last.index.value) +
                                    ", but nothing follows byte " + std::to_string(end_) + " of " +
                                    path_.string()};
}

result<void> recovery::settle_last() {
  auto& file = *found_.content.segments.at(segment_);
  if (bytes_.find_first_not_of('\0', end_) != std::string::npos) {
    found_.torn_bytes = bytes_.find_last_not_of('\0') + 1 - end_;
    // Its space stays the log's, which may need it to be cut on a full disk.
    if (auto cleared = file.write(end_, std::string(bytes_.size() - end_, '\0')); !cleared)
      return cleared;
  }
  // If the process ended before the last batch was synced, or because that failed, the system may
  // hold it in memory only, and believe that it is on the disk. Written again, it gets there.
  const auto last_batch = std::string_view(bytes_).substr(last_batch_, end_ - last_batch_);
  if (auto written = file.write(last_batch_, last_batch); !written)
    return written;
  if (auto synced = file.sync(); !synced)
    return synced;
  return files_.sync_names();  // the same holds for them
}

result<recovered_log> recovery::finish(const end_mark& mark) {
  const auto& content = found_.content;
  if (content.first_known().value > content.cut_position().index.value + 1) {
    const auto lost = files_.path_of(segment_name(content.segments.begin()->first - 1));
    return failure{errc::corrupt, "the Raft log " + lost.string() + " is missing"};
  }
  if (auto checked = check_end(mark); !checked)
    return checked.error();
  if (auto settled = settle_last(); !settled)
    return settled.error();
  found_.end = end_;
  return std::move(found_);
}

}  // namespace

std::string segment_name(std::uint64_t number) {
  const auto digits = std::to_string(number);
  return std::string(number_digits - std::min(number_digits, digits.size()), '0') + digits +
         std::string(segment_suffix);
}

bool is_segment(std::string_view name) {
  return segment_number(name).has_value();
}

std::vector<std::uint64_t> segment_numbers(const std::vector<std::string>& names) {
  std::vector<std::uint64_t> numbers;
  for (const auto& name : names) {
    if (const auto number = segment_number(name))
      numbers.push_back(*number);
  }
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

result<std::optional<recovered_log>> recover_log(log_files& files, std::size_t sector_bytes) {
  const auto names = files.list();
  if (!names)
    return names.error();
  const auto segments = newest_run(*names);
  const auto mark = read_end_mark(files);
  if (!mark)
    return mark.error();
  if (segments.empty() && mark->batch > 0)
    return failure{errc::corrupt,
                   "the Raft log " + files.path_of("").string() + " is missing its segments"};
  if (segments.empty())
    return std::optional<recovered_log>();
  recovery reading(files, sector_bytes);
  for (const auto segment : segments) {
    if (auto read = reading.read(segment); !read)
      return read.error();
  }
  auto found = reading.finish(*mark);
  if (!found)
    return found.error();
  for (const auto& name : *names) {
    const auto number = segment_number(name);
    const bool was_to_go = number && *number < segments.front();
    if (!was_to_go && !name.ends_with(unready_suffix))
      continue;
    if (auto removed = files.remove(name); !removed)
      return removed.error();
  }
  return std::optional(std::move(*found));
}

}  // namespace troupe::storage
