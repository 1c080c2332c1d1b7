#include "storage/data_dir/quorum_recovery.hpp"

#include <algorithm>
#include <cstddef>
#include <vector>

#include <zlib.h>

#include "messages/cluster/feature_level.hpp"
#include "messages/cluster/history.hpp"

namespace troupe::storage {

using messages::LogEntry;
using messages::RaftConfiguration;
using messages::result;

namespace {

// Added to the term of the last entry. The same step on every survivor keeps the order of their
// logs, so the most complete one of a majority still wins. It is large so that the new entry cannot
// have the index and term of a real one on another survivor.
constexpr std::uint64_t recovery_term_step = 1000;

// peers.json has no node names.
void copy_node_names(const RaftConfiguration& former, RaftConfiguration& servers) {
  for (auto& server : *servers.mutable_servers()) {
    for (const auto& known : former.servers()) {
      if (known.id() == server.id())
        server.set_node(known.node());
    }
  }
}

// Several survivors must agree on it, and have only their list in common.
std::uint64_t recovery_nonce(const RaftConfiguration& servers, std::int64_t unix_now_ms) {
  auto sum = static_cast<std::uint64_t>(servers.servers_size() == 1 ? unix_now_ms : 0);
  for (const auto& server : servers.servers()) {
    const auto text = server.id() + server.address();
    sum += ::crc32_z(0, reinterpret_cast<const Bytef*>(text.data()), text.size());
  }
  return sum;
}

bool has_several_voters(const RaftConfiguration& configuration) {
  return std::ranges::count(configuration.servers(), false, &messages::RaftServer::non_voter) > 1;
}

std::filesystem::path lost_voters_marker(const std::filesystem::path& directory) {
  return directory / "lost-voters";
}

}  // namespace

RaftConfiguration latest_configuration(const server_storage& server) {
  constexpr std::size_t entries_at_once = 1024;
  constexpr std::size_t bytes_at_once = 1 << 20;
  auto configuration = server.machine->configuration();
  const auto& log = server.log->view();
  for (auto next = server.machine->applied().index.value + 1; next <= log.last_index().value;) {
    for (const auto& entry : log.entries({next}, entries_at_once, bytes_at_once)) {
      if (entry.kind() == LogEntry::CONFIGURATION)
        configuration.ParseFromString(entry.data());
      ++next;
    }
  }
  return configuration;
}

result<void> recover_quorum(const data_directory& directory, server_storage& server,
                            RaftConfiguration servers, std::int64_t unix_now_ms) {
  const auto& log = server.log->view();
  const auto last = log.last_index().value;
  if (last == 0)
    return messages::failure{messages::errc::conflict,
                             "refused to recover a cluster from a server with no Raft log: use a "
                             "server that has data, or restore a backup into a new cluster"};
  auto identity = server.identity;
  // The identity is written first, so its entry is the last one or still missing.
  const bool is_repeated = identity.recovery_index >= last && identity.recovery_index <= last + 1 &&
                           identity.recovery_index > server.machine->applied().index.value;
  constexpr auto count_max = UINT32_MAX / messages::generation_step;  // then it wraps to 1
  const auto count = messages::recoveries(identity.generation);
  identity.generation = messages::make_generation(is_repeated ? count : count % count_max + 1,
                                                  recovery_nonce(servers, unix_now_ms));
  if (!is_repeated)
    identity.recovery_index = last + 1;
  identity.has_other_voters = has_several_voters(servers);
  const auto former = latest_configuration(server);
  copy_node_names(former, servers);
  servers.set_feature_level(former.feature_level());

  std::vector<LogEntry> entries(1);
  auto& entry = entries.front();
  entry.set_index(identity.recovery_index);
  entry.set_term(log.term_at({entry.index() - 1}).value_or(messages::term{}).value +
                 recovery_term_step);
  entry.set_kind(LogEntry::CONFIGURATION);
  entry.set_data(servers.SerializeAsString());
  entry.set_format(messages::configuration_format(servers.feature_level()));
  entry.set_written_at_ms(unix_now_ms);
  messages::HardState hard_state;
  hard_state.set_term(std::max(entry.term(), server.log->hard_state().term() + 1));

  if (!identity.has_other_voters && has_several_voters(former)) {
    if (auto written = write_durably(lost_voters_marker(directory.path()), ""); !written)
      return written;
  }
  if (auto written = write_cluster_identity(directory.cluster_identity(), identity); !written)
    return written;
  server.identity = identity;
  return server.log->append(entries, hard_state);
}

std::int64_t last_write_ms(const log_view& log) {
  if (log.last_index() < log.first_index())
    return 0;
  const auto last = log.entries(log.last_index(), 1, 1);
  return last.empty() ? 0 : last.front().written_at_ms();
}

bool check_lost_voters(const std::filesystem::path& directory,
                       const std::filesystem::path& identity_file) {
  std::error_code error;
  if (!std::filesystem::exists(lost_voters_marker(directory), error))
    return false;
  const auto identity = parse_cluster_identity(read_small_file(identity_file));
  if (!identity)  // the server has been reset, and has not joined a cluster yet
    return false;
  if (identity->generation != 0 && !identity->has_other_voters)
    return true;
  std::filesystem::remove(lost_voters_marker(directory), error);
  return false;
}

}  // namespace troupe::storage
