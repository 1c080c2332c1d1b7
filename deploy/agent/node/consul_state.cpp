#include "deploy/agent/node/consul_state.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <set>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include "actors/telemetry/log.hpp"
#include "deploy/agent/node/consul_log.hpp"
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

// The log may go beyond a final snapshot, by entries that were never committed. But none has a
// later term, and the followers had stopped before it was taken. The leader went on until its lease
// ended.
bool has_continued_after(const consul_log_end& log, const messages::ArchiveFacts& snapshot,
                         const std::filesystem::path& raft) {
  using namespace std::chrono_literals;
  if (log.index <= snapshot.index())
    return false;
  if (log.term != snapshot.term())
    return log.term > snapshot.term();
  const auto& id = snapshot.id();
  std::int64_t taken_at_ms = 0;
  std::from_chars(id.data() + (id.rfind('-') + 1), id.data() + id.size(), taken_at_ms);
  const std::chrono::milliseconds margin = has_entry(raft / "snapshots", id.c_str()) ? 10s : 0s;
  return log.appended_at_ns / 1'000'000 > taken_at_ms + margin.count();
}

// The index that the server is known to have reached, if the snapshot is older; else 0.
std::uint64_t index_beyond(const messages::ArchiveFacts& snapshot,
                           const std::filesystem::path& raft) {
  const auto log = read_consul_log_end(raft / "raft.db");
  if (log && has_continued_after(*log, snapshot, raft))
    return log->index;
  if (!log && (has_entry(raft, "raft.db") || has_entry(raft, "wal")))
    actors::log::warn(
        "storage: cannot read Consul's log in {}, so the snapshot may lack its last writes",
        raft.string());
  const auto newest = newest_consul_snapshot(raft);
  return newest > snapshot.index() ? newest : 0;
}

// A Consul server that starts without its log votes for any candidate, which loses writes.
constexpr std::string_view keeps_consul_out =
    "troupe has taken over this server. This file keeps Consul from starting without its data.\n"
    "To move back, see `troupe migrate export`. Consul's last state is in consul-raft-1.\n";

// Operators give up a move by restoring this folder, so it never holds the state of an earlier one.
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
    std::error_code ignored;
    if (last_write_time(raft / "raft.db", ignored) <=
        last_write_time(data_dir / "log/end", ignored))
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
  if (const auto newest = facts ? index_beyond(*facts, raft) : 0; newest != 0)
    return refusal(
        fmt::format("up to index {}, but {} ends at {}: give the file of the last `troupe migrate "
                    "save`, or move that directory away to accept the loss",
                    newest, snapshot, facts->index()));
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
