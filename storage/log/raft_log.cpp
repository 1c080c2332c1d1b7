#include "storage/log/raft_log.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "storage/log/end_mark.hpp"
#include "storage/log/log_recovery.hpp"
#include "storage/log/stored_format.hpp"

namespace troupe::storage {

using messages::HardState;
using messages::log_index;
using messages::result;

namespace {

// Kept free behind the entries, so that the log can be cut when the disk is full.
constexpr std::uint64_t spare_bytes = 4096;

// The last entry to be forgotten.
log_index cut_wanted(const log_content& log, log_index covered, std::uint64_t trailing,
                     std::uint64_t trailing_bytes_max) {
  log_index wanted{covered.value > trailing ? covered.value - trailing : 0};
  wanted = std::max(wanted, log.cut_position().index);
  const auto behind = log.bytes_after(covered);
  while (wanted < covered && log.bytes_after(wanted) - behind > trailing_bytes_max)
    ++wanted.value;
  return wanted;
}

}  // namespace

result<std::unique_ptr<raft_log>> raft_log::open(const data_directory& directory,
                                                 raft_log_options options) {
  return open_stored_log(directory.log(), nullptr, options);
}

result<std::unique_ptr<raft_log>> raft_log::open(std::shared_ptr<log_files> files,
                                                 raft_log_options options) {
  auto found = recover_log(*files, options.sector_bytes);
  if (!found)
    return found.error();
  std::unique_ptr<raft_log> log(new raft_log(std::move(files), options));
  if (!*found) {
    if (auto begun = log->begin_segment(); !begun)
      return begun.error();
    return log;
  }
  auto& content = log->shared_->content;
  content = std::move((*found)->content);
  log->segment_ = content.segments.rbegin()->first;
  log->file_ = content.segments.rbegin()->second;
  log->end_ = (*found)->end;
  log->torn_bytes_ = (*found)->torn_bytes;
  log->next_batch_ = (*found)->next_batch;
  const auto size = log->file_->size();
  if (!size)
    return size.error();
  log->room_ = *size;
  if (auto removed = log->remove_covered_segments(); !removed)
    return removed.error();
  if (auto marked = log->mark_end_durably(); !marked)
    return marked.error();
  return log;
}

// If this fails, the mark is still a lower bound.
raft_log::~raft_log() {
  if (sound_ && end_mark_)
    (void)mark_end(true);
}

result<void> raft_log::append(entry_list entries, const std::optional<HardState>& hard_state) {
  if (!sound_)
    return sound_;
  batch_.clear();
  if (hard_state)
    batch_.add(record_kind::hard_state, *hard_state);
  std::vector<entry_place> places;
  places.reserve(entries.size());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const auto& entry = entries[i];
    messages::ensure(entry.index() == entries.front().index() + i);
    const auto offset = batch_.next_offset();
    batch_.add(record_kind::entry, entry);
    places.push_back({.term = {entry.term()},
                      .segment = 0,
                      .offset = static_cast<std::uint32_t>(offset),
                      .bytes = static_cast<std::uint32_t>(batch_.next_offset() - offset),
                      .data_bytes = static_cast<std::uint32_t>(entry.data().size())});
  }
  if (batch_.empty())
    return {};
  if (!places.empty())
    messages::ensure(entries.front().index() > content().cut_position().index.value &&
                     entries.front().index() <= content().last().index.value + 1);
  if (end_ + batch_.bytes() > options_.segment_bytes) {
    if (auto begun = begin_segment(); !begun)
      return begun;
  }
  const auto start = end_;
  if (auto written = write_batch(spare_bytes); !written)
    return written;
  for (auto& place : places) {
    place.segment = segment_;
    place.offset += static_cast<std::uint32_t>(start);
  }
  {
    const std::lock_guard lock(shared_->mutex);
    if (hard_state)
      shared_->content.hard_state = *hard_state;
    if (!places.empty())
      shared_->content.replace_from({entries.front().index()}, places);
  }
  return mark_end();
}

result<void> raft_log::compact(log_index covered, std::uint64_t trailing,
                               std::uint64_t trailing_bytes) {
  const auto wanted = cut_wanted(content(), covered, trailing, trailing_bytes);
  if (wanted <= content().cut_position().index)
    return {};
  const auto wanted_term = content().term_at(wanted);
  messages::ensure(wanted_term.has_value());
  return forget(record_kind::cut, {wanted, *wanted_term});
}

result<void> raft_log::reset_to(log_position snapshot) {
  return forget(record_kind::reset, snapshot);
}

// First it is written that the entries are gone, so that a segment that is missing later is known
// to have held nothing else.
result<void> raft_log::forget(record_kind how, log_position position) {
  if (!sound_)
    return sound_;
  batch_.clear();
  batch_.add(how, {position.index.value, position.term.value});
  if (auto written = write_batch(0); !written)
    return written;
  {
    const std::lock_guard lock(shared_->mutex);
    if (how == record_kind::reset)
      shared_->content.reset(position);
    else
      shared_->content.cut(position);
  }
  if (auto marked = mark_end(); !marked)
    return marked;
  return remove_covered_segments();
}

result<void> raft_log::remove_covered_segments() {
  const auto first = content().find(content().first_known());
  const auto needed = first ? first->segment : segment_;
  while (content().segments.begin()->first < needed) {
    // The last close frees the file's blocks, which is slow: it must not happen under the lock.
    const auto [oldest, file] = *content().segments.begin();
    if (auto removed = files_->remove(segment_name(oldest)); !removed)
      return sound_ = removed;
    const std::lock_guard lock(shared_->mutex);
    shared_->content.segments.erase(oldest);
  }
  return count_file_bytes();
}

result<void> raft_log::count_file_bytes() {
  std::uint64_t bytes = 0;
  for (const auto& [number, file] : content().segments) {
    const auto size = file->size();
    if (!size)
      return size.error();
    bytes += *size;
  }
  shared_->file_bytes = bytes;
  return {};
}

// It says all that the segments before it amount to but for their entries: they may go.
result<void> raft_log::begin_segment() {
  const auto& log = content();
  auto opening = opening_batch(log.last().index, log.cut_position(), log.hard_state);
  std::string bytes(segment_first_line);
  bytes += opening.finish(segment_ + 1, segment_first_line.size(), next_batch_);
  const auto end = bytes.size();
  bytes.resize(end + spare_bytes);
  auto file = create_durably(*files_, segment_name(segment_ + 1), bytes);
  if (!file)
    return sound_ = file.error();
  ++segment_;
  ++next_batch_;
  file_ = *file;
  end_ = end;
  room_ = bytes.size();
  shared_->file_bytes += room_;
  {
    const std::lock_guard lock(shared_->mutex);
    shared_->content.segments[segment_] = std::move(*file);
  }
  return mark_end_durably();  // so that a missing segment is noticed after a power loss too
}

result<void> raft_log::mark_end(bool is_closed) {
  return sound_ = end_mark_->write(0, encode_end_mark({.batch = next_batch_ - 1,
                                                       .last = content().last(),
                                                       .hard_state = content().hard_state,
                                                       .is_closed = is_closed}));
}

result<void> raft_log::mark_end_durably() {
  if (!end_mark_) {
    auto file = open_end_mark(*files_);
    if (!file)
      return sound_ = file.error();
    end_mark_ = std::move(*file);
  }
  if (auto marked = mark_end(); !marked)
    return marked;
  return sound_ = end_mark_->sync();
}

result<void> raft_log::write_batch(std::uint64_t spare) {
  const auto bytes = batch_.finish(segment_, end_, next_batch_);
  // Before the batch: if there is no space, nothing of it stays.
  if (auto made = make_room(end_ + bytes.size() + spare); !made)
    return sound_ = made;
  if (auto written = file_->write(end_, bytes); !written)
    return sound_ = written;
  if (auto synced = file_->sync(); !synced)
    return sound_ = synced;
  end_ += bytes.size();
  ++next_batch_;
  return {};
}

result<void> raft_log::make_room(std::uint64_t end) {
  if (end <= room_)
    return {};
  const auto grow_to = [this](std::uint64_t size) -> result<void> {
    static const std::string zeros(std::size_t{64} << 10, '\0');
    while (room_ < size) {
      const auto bytes = std::min<std::uint64_t>(zeros.size(), size - room_);
      if (auto written = file_->write(room_, std::string_view(zeros).substr(0, bytes)); !written)
        return written;
      room_ += bytes;
      shared_->file_bytes += bytes;
    }
    return {};
  };
  const auto ahead = options_.prepared_bytes;
  if (grow_to((end + ahead - 1) / ahead * ahead))
    return {};
  return grow_to(end);  // the disk is nearly full
}

}  // namespace troupe::storage
