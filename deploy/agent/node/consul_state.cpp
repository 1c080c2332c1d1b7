#include "deploy/agent/node/consul_state.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <fstream>
#include <map>
#include <set>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/telemetry/log.hpp"
#include "storage/consul_snapshot/verify.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace {

bool has_entry(const std::filesystem::path& folder, const char* name) {
  std::error_code ignored;
  return std::filesystem::exists(folder / name, ignored);
}

bool has_consul_state(const std::filesystem::path& raft) {
  return has_entry(raft, "raft.db") || has_entry(raft, "wal") || has_entry(raft, "snapshots");
}

bool is_locked_by_consul(const std::filesystem::path& database) {
  const int file = ::open(database.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0)
    return false;
  const bool is_locked = ::flock(file, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  ::close(file);
  return is_locked;
}

// Their names are TERM-INDEX-TIME. The leader keeps each one that it has sent.
std::uint64_t newest_consul_snapshot(const std::filesystem::path& raft) {
  std::uint64_t newest = 0;
  for (std::error_code ignored;
       const auto& each : std::filesystem::directory_iterator(raft / "snapshots", ignored)) {
    const auto name = each.path().filename().string();
    std::uint64_t index = 0;
    std::from_chars(name.data() + (name.find('-') + 1), name.data() + name.size(), index);
    newest = std::max(newest, index);
  }
  return newest;
}

constexpr std::string_view final_mark = "troupe: final until ";
constexpr std::size_t gzip_flags_at = 3;
constexpr char gzip_has_comment = 0x10;

// By name: the size, and the time of the last change. Whatever the format, a write to the log
// changes one of them.
using log_files = std::map<std::string, std::pair<off_t, std::int64_t>>;

log_files consul_log_files(const std::filesystem::path& raft) {
  log_files files;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator each(raft, error), end; !error && each != end;
       each.increment(error)) {
    const auto name = each->path().lexically_relative(raft).string();
    if (struct stat facts{}; !name.starts_with("snapshots") && !name.starts_with("peers.") &&
                             ::stat(each->path().c_str(), &facts) == 0 && S_ISREG(facts.st_mode))
      files[name] = {facts.st_size, facts.st_mtim.tv_sec * 1'000'000'000 + facts.st_mtim.tv_nsec};
  }
  return files;
}

// The time up to which the snapshot is known to have every write, in milliseconds. That of
// `migrate save` allows for clocks that differ: servers need longer to start and elect a leader.
std::int64_t complete_until_ms(const std::string& file, const messages::ArchiveFacts& facts) {
  constexpr std::int64_t clock_skew_ms = 1000;
  std::string head(64, '\0');
  std::ifstream(file, std::ios::binary).read(head.data(), std::ssize(head));
  if (head[gzip_flags_at] == gzip_has_comment &&
      head.compare(gzip_header_bytes, final_mark.size(), final_mark) == 0)
    return std::strtoll(&head[gzip_header_bytes + final_mark.size()], nullptr, 10) + clock_skew_ms;
  if (!facts.format().empty())
    return facts.created() / 1'000'000;
  const auto& id = facts.id();  // TERM-INDEX-TIME
  return std::strtoll(id.c_str() + (id.rfind('-') + 1), nullptr, 10);
}

// Empty: there is no sign that the snapshot is outdated.
std::string why_outdated(const std::string& file, const messages::ArchiveFacts& facts,
                         const std::filesystem::path& raft) {
  if (const auto newest = newest_consul_snapshot(raft); newest > facts.index())
    return fmt::format("up to index {}, but {} ends at {}", newest, file, facts.index());
  const auto until_ms = complete_until_ms(file, facts);
  for (const auto& [name, stamp] : consul_log_files(raft)) {
    if (const auto later_ms = stamp.second / 1'000'000 - until_ms; later_ms > 0)
      return fmt::format("which may have later writes than {}, because {} changed {:.1f} s later",
                         file, name, static_cast<double>(later_ms) / 1000);
  }
  return {};
}

// A Consul server that starts without its log votes for any candidate, which loses writes.
constexpr std::string_view keeps_consul_out =
    "troupe has taken over this server. This file keeps Consul from starting without its data.\n"
    "See `troupe migrate -help`. Consul's last state is in consul-raft-1.\n";

// An abort restores this folder, so it never holds the state of an earlier one.
constexpr const char* last_consul_state = "consul-raft-1";

// Up to 0.13.0, later moves used consul-raft-2 and so on.
messages::result<void> retire_earlier_consul_states(const std::filesystem::path& data_dir) {
  std::set<std::filesystem::path> earlier;
  std::error_code error;
  for (const auto& each : std::filesystem::directory_iterator(data_dir, error)) {
    if (each.path().filename().string().starts_with("consul-raft-"))
      earlier.insert(each.path());
  }
  if (error)
    return storage::file_failure(error.value(), "reading", data_dir);
  for (const auto& each : earlier) {
    std::string name;
    for (int number = 1; name.empty() || has_entry(data_dir, name.c_str()); ++number)
      name = fmt::format("outdated-consul-raft-{}", number);
    if (::rename(each.c_str(), (data_dir / name).c_str()) != 0)
      return storage::file_failure(errno, "moving", each);
    actors::log::info("storage: moved {}, which is of an earlier migration, to {}", each.string(),
                      name);
  }
  return storage::sync_directory(data_dir);
}

}  // namespace

std::string consul_log_stamp(const std::filesystem::path& data_dir) {
  std::string stamp;
  for (const auto& [name, file] : consul_log_files(data_dir / "raft"))
    stamp += fmt::format("{} {} {}\n", name, file.first, file.second);
  return stamp;
}

std::string mark_as_final(std::string gzip_header, std::int64_t unix_now_ns) {
  if (gzip_header.size() != gzip_header_bytes || gzip_header[gzip_flags_at] != 0)
    return gzip_header;
  gzip_header[gzip_flags_at] = gzip_has_comment;
  return fmt::format("{}{}{}{}", gzip_header, final_mark, unix_now_ns / 1'000'000, '\0');
}

messages::result<void> check_consul_state(const std::filesystem::path& data_dir,
                                          const std::string& snapshot, bool is_new) {
  const auto raft = data_dir / "raft";
  const auto refusal = [&](const std::string& rest) {
    return messages::failure{messages::errc::conflict,
                             raft.string() + " holds the state of a Consul server, " + rest};
  };
  if (!has_consul_state(raft) || (snapshot.empty() && !is_new && has_entry(data_dir, "log")))
    return {};
  if (snapshot.empty())
    return refusal(
        "which only Consul can read: start with -bootstrap-snapshot and the file of `troupe "
        "migrate save`, or move that directory away to start without its data");
  if (is_locked_by_consul(raft / "raft.db") || is_locked_by_consul(raft / "wal/wal-meta.db"))
    return refusal("which is still running: stop the servers with `troupe migrate save`");
  if (has_entry(data_dir, "cluster-id")) {
    const auto own = consul_log_files(data_dir / "log")["end"].second;
    if (std::ranges::all_of(consul_log_files(raft),
                            [&](const auto& each) { return each.second.second <= own; }))
      return {};
    return refusal(
        "which ran after troupe. To start from the snapshot, move log, state, state.trusted, "
        "snapshots and cluster-id out of the data directory; to keep troupe's state, move raft");
  }
  // The import reports a file that it cannot read.
  std::error_code ignored;
  const auto facts = std::filesystem::is_regular_file(snapshot, ignored)
                         ? storage::consul::verify_any_archive(snapshot)
                         : messages::failure{};
  if (const auto why = facts ? why_outdated(snapshot, *facts, raft) : ""; !why.empty())
    return refusal(why +
                   ": give the file of the last `troupe migrate save`, or start Consul's servers "
                   "and save again, or move that directory away to accept the loss");
  return {};
}

messages::result<void> set_consul_state_aside(const std::filesystem::path& data_dir) {
  const auto raft = data_dir / "raft";
  if (has_consul_state(raft)) {
    if (auto retired = retire_earlier_consul_states(data_dir); !retired)
      return retired;
    const auto aside = data_dir / last_consul_state;
    if (::rename(raft.c_str(), aside.c_str()) != 0)
      return storage::file_failure(errno, "moving", raft);
    actors::log::info("storage: moved Consul's Raft state to {}", aside.string());
  }
  // Also after a start that was interrupted here.
  if (has_entry(data_dir, "raft") || !has_entry(data_dir, last_consul_state))
    return {};
  return storage::write_durably(raft, keeps_consul_out);
}

}  // namespace troupe::agent
