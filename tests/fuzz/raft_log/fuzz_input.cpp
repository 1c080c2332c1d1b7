// Two parts, each of commands of four bytes: a letter and three numbers.
// The first writes a log with correct checksums, whether or not its records make sense:
//   'e' INDEX TERM SIZE  an entry           'b'  ends the batch
//   'h' TERM             a hard state       's'  ends the batch and the segment
//   '1' KIND A           any other record   'm' INDEX TERM CLOSED  the end mark
//   '2' KIND A B                            'a' INDEX TERM  the state, for the repair
// The second damages a file, selected by the first number, at the offset in the other two:
//   't' truncates, 'z' zeroes a sector, 'd' deletes, and any other byte is XORed in.
#include "tests/fuzz/fuzz_input.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/log/end_mark.hpp"
#include "storage/log/log_recovery.hpp"
#include "storage/log/log_repair.hpp"
#include "storage/log/raft_log.hpp"
#include "tests/fuzz/input_parts.hpp"
#include "tests/storage/log/lossy_log_files.hpp"

namespace troupe::tests::fuzz {

namespace {

using messages::ensure;
using storage::record_kind;
using storage::tests::lossy_log_files;
using file_contents = std::map<std::string, std::string>;

constexpr storage::raft_log_options small_log{
    .segment_bytes = 1024, .prepared_bytes = 64, .sector_bytes = lossy_log_files::sector_bytes};

messages::LogEntry entry_at(std::uint64_t index, std::uint64_t term, std::size_t size) {
  messages::LogEntry entry;
  entry.set_index(index);
  entry.set_term(term);
  entry.set_data(std::string(size, 'x'));
  return entry;
}

class scripted_log {
 public:
  void run(std::string_view command) {
    const auto letter = take_byte(command);
    const std::uint64_t a = take_byte(command);
    const std::uint64_t b = take_byte(command);
    const std::uint64_t c = take_byte(command);
    if (letter == 'e') {
      batch_.add(record_kind::entry, entry_at(a, b, c));
    } else if (letter == 'h') {
      mark_.hard_state.set_term(a);
      batch_.add(record_kind::hard_state, mark_.hard_state);
    } else if (letter == '1') {
      batch_.add(static_cast<record_kind>(a), {b});
    } else if (letter == '2') {
      batch_.add(static_cast<record_kind>(a), {b, c});
    } else if (letter == 'b' || letter == 's') {
      end_batch();
      segment_ += letter == 's' ? 1 : 0;
    } else if (letter == 'm') {
      mark_.last = {{a}, {b}};
      mark_.is_closed = c != 0;
      current_mark = files[storage::end_mark_name] = storage::encode_end_mark(mark_);
    } else if (letter == 'a') {
      state = {{a}, {b}};
    }
  }

  file_contents files;
  storage::log_position state;
  std::optional<std::string> current_mark;  // set if it covers all batches

 private:
  void end_batch() {
    auto& bytes = files[storage::segment_name(segment_)];
    if (bytes.empty())
      bytes = storage::segment_first_line;
    bytes += batch_.finish(segment_, bytes.size(), ++mark_.batch);
    batch_.clear();
    current_mark.reset();
  }

  storage::batch_encoder batch_;
  storage::end_mark mark_;
  std::uint64_t segment_ = 1;
};

void damage_file(file_contents& files, std::string_view command) {
  const auto letter = take_byte(command);
  const auto file = std::next(files.begin(), take_byte(command) % std::ssize(files));
  auto& bytes = file->second;
  const std::size_t high = take_byte(command);
  const auto at = (high * 256 + take_byte(command)) % (bytes.size() + 1);
  if (letter == 'd')
    files.erase(file);
  else if (letter == 't')
    bytes.resize(at);
  else if (letter == 'z')
    bytes.replace(at, small_log.sector_bytes, small_log.sector_bytes, '\0');
  else if (at < bytes.size())
    bytes[at] = static_cast<char>(bytes[at] ^ letter);
}

std::shared_ptr<lossy_log_files> disk_with(const file_contents& files) {
  auto disk = std::make_shared<lossy_log_files>(0);
  for (const auto& [name, content] : files)
    disk->put(name, content);
  return disk;
}

std::string serialized_entries(const storage::raft_log_reader& log) {
  auto index = log.snapshot_index().value;
  ensure(log.first_index().value == index + 1);
  std::string all;
  for (const auto& entry : log.entries(log.first_index(), SIZE_MAX, SIZE_MAX)) {
    ++index;
    ensure(entry.index() == index && log.term_at({index}) == messages::term{entry.term()});
    entry.AppendToString(&all);
  }
  ensure(log.last_index().value == index);
  return all;
}

// Appends an entry, and returns all entries. Unset: the log is refused.
std::optional<std::string> recover_and_append(const std::shared_ptr<lossy_log_files>& disk) {
  const auto changes = disk->changes();
  auto log = storage::raft_log::open(disk, small_log);
  if (!log) {
    ensure(log.error().code == messages::errc::corrupt && disk->changes() == changes);
    return std::nullopt;
  }
  const std::vector next{entry_at((*log)->view().last_index().value + 1, 256, 1)};
  const auto expected = serialized_entries((*log)->view()) + next[0].SerializeAsString();
  ensure((*log)->append(next).has_value());
  log->reset();
  log = storage::raft_log::open(disk, small_log);
  ensure(log && serialized_entries((*log)->view()) == expected);
  return expected;
}

void check_repair(const scripted_log& log) {
  const auto disk = disk_with(log.files);
  const auto plan = storage::plan_log_repair(*disk, log.state, small_log);
  if (!plan)
    return;
  ensure(plan->is_lossless || plan->hard_state.refilling());
  ensure(storage::repair_log(*disk, *plan).has_value());
  // The script's state need not belong to its log.
  auto term = log.state.term.value;
  const bool terms_ascend = std::ranges::all_of(plan->entries, [&](const auto& entry) {
    return std::exchange(term, entry.term()) <= entry.term();
  });
  ensure(recover_and_append(disk).has_value() == terms_ascend);
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  const google::protobuf::LogSilencer no_utf8_warnings;
  scripted_log log;
  for (auto script = take_part(bytes); !script.empty();)
    log.run(take_bytes(script, 4));
  const auto intact = recover_and_append(disk_with(log.files));
  while (!bytes.empty() && !log.files.empty())
    damage_file(log.files, take_bytes(bytes, 4));
  const auto damaged = recover_and_append(disk_with(log.files));
  if (!damaged)
    check_repair(log);
  else if (intact && log.current_mark == log.files[storage::end_mark_name])
    ensure(damaged == intact);
}

}  // namespace troupe::tests::fuzz
