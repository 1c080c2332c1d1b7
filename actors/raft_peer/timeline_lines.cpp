#include "actors/raft_peer/timeline_lines.hpp"

#include <utility>

#include "messages/catalog/timeline.hpp"
#include "messages/go_compat/go_time.hpp"
#include "messages/limits/timeline.hpp"

namespace troupe::actors::raft {

namespace {

// Then the line's own time is not that of the entry: this server was away.
constexpr std::chrono::nanoseconds late = std::chrono::seconds{10};

// What a check put out may be anything, also what belongs in no log: the address it asked, with a
// token. So may the message of a KV change.
bool may_be_logged(const messages::TimelineEntry& entry) {
  namespace kinds = messages::timeline_kinds;
  return entry.kind() != kinds::check && entry.kind() != kinds::kv && !entry.text().empty();
}

std::string line_of(const messages::TimelineEntry& entry, std::int64_t unix_now_ns) {
  auto line = "timeline: " + messages::what_happened(entry);
  if (may_be_logged(entry))
    line += ": " + messages::in_one_line(entry.text());
  if (unix_now_ns - entry.time() > late.count()) {
    line += " (at ";
    messages::append_go_time(line, entry.time());
    line += ")";
  }
  return line;
}

}  // namespace

std::vector<std::string> timeline_lines::of(const std::vector<messages::TimelineEntry>& entries,
                                            time_point now, std::int64_t unix_now_ns) {
  std::vector<std::string> lines;
  const auto second = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch());
  if (std::exchange(second_, second) != second)
    lines_ = 0;
  for (const auto& entry : entries) {
    if (entry.index() <= told_up_to_)
      continue;
    if (++lines_ > messages::limits::timeline_lines_per_second) {
      if (lines_ == messages::limits::timeline_lines_per_second + 1)
        lines.emplace_back(
            "timeline: log rate limit reached; see `troupe timeline` for all entries");
      break;
    }
    lines.push_back(line_of(entry, unix_now_ns));
  }
  return lines;
}

}  // namespace troupe::actors::raft
