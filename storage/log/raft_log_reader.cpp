#include "storage/log/raft_log_reader.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>

#include "storage/data_dir/remedy.hpp"
#include "storage/log/segment_format.hpp"

namespace troupe::storage {

using messages::HardState;
using messages::log_index;
using messages::LogEntry;
using messages::term;

namespace {

[[noreturn]] void give_up(log_index index, const std::string& why) {
  std::fprintf(stderr, "failed to read the Raft log: entry %llu: %s\n",
               static_cast<unsigned long long>(index.value),
               remedy_while_running({messages::errc::corrupt, why}).c_str());
  std::abort();
}

// Entries that stand together in one file, to be read at once. An open file can be read after the
// log was cut, too.
struct entry_run {
  std::shared_ptr<log_file> file;
  std::vector<entry_place> places;

  bool goes_on_with(const entry_place& next) const {
    constexpr std::uint32_t gap_bytes_max = 256;  // between batches there is little else
    const auto& last = places.back();
    return next.segment == last.segment && next.offset - last.offset - last.bytes <= gap_bytes_max;
  }
};

LogEntry to_entry(log_index index, const entry_place& place, std::string_view bytes) {
  const auto record = decode_record(bytes);
  LogEntry entry;
  if (!record || record->kind != record_kind::entry ||
      !entry.ParseFromArray(record->payload.data(), static_cast<int>(record->payload.size())) ||
      entry.index() != index.value)
    give_up(index, "segment " + std::to_string(place.segment) + " is damaged at byte " +
                       std::to_string(place.offset));
  return entry;
}

void read_run(const entry_run& run, log_index from, std::vector<LogEntry>& out) {
  const auto begin = run.places.front().offset;
  const auto end = run.places.back().offset + run.places.back().bytes;
  const auto bytes = run.file->read(begin, end - begin);
  if (!bytes)
    give_up(from, bytes.error().detail);
  for (const auto& place : run.places) {
    const auto offset = std::min<std::size_t>(place.offset - begin, bytes->size());
    out.push_back(to_entry(from, place, std::string_view(*bytes).substr(offset, place.bytes)));
    ++from.value;
  }
}

}  // namespace

template <class Query>
auto raft_log_reader::ask(Query query) const {
  const std::lock_guard lock(shared_->mutex);
  return query(shared_->content);
}

log_index raft_log_reader::first_index() const {
  return ask([](const log_content& log) { return log.first_known(); });
}

log_index raft_log_reader::last_index() const {
  return ask([](const log_content& log) { return log.last().index; });
}

log_index raft_log_reader::snapshot_index() const {
  return ask([](const log_content& log) { return log.cut_position().index; });
}

term raft_log_reader::snapshot_term() const {
  return ask([](const log_content& log) { return log.cut_position().term; });
}

std::optional<term> raft_log_reader::term_at(log_index index) const {
  return ask([index](const log_content& log) { return log.term_at(index); });
}

std::uint64_t raft_log_reader::bytes_after(log_index index) const {
  return ask([index](const log_content& log) { return log.bytes_after(index); });
}

HardState raft_log_reader::hard_state() const {
  return ask([](const log_content& log) { return log.hard_state; });
}

std::vector<LogEntry> raft_log_reader::entries(log_index from, std::size_t count_max,
                                               std::size_t bytes_max) const {
  const auto found = ask([&](const log_content& log) {
    std::vector<entry_run> runs;
    std::size_t bytes = 0;
    for (std::size_t count = 0; count < count_max; ++count) {
      const auto place = log.find({from.value + count});
      if (!place || (count > 0 && bytes + place->data_bytes > bytes_max))
        break;
      bytes += place->data_bytes;
      if (runs.empty() || !runs.back().goes_on_with(*place))
        runs.push_back({log.segments.at(place->segment), {}});
      runs.back().places.push_back(*place);
    }
    return runs;
  });
  std::vector<LogEntry> entries;
  for (const auto& run : found)
    read_run(run, {from.value + entries.size()}, entries);
  return entries;
}

}  // namespace troupe::storage
