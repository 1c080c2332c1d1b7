#include "deploy/agent/commands/stopped_server.hpp"

#include <cerrno>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "messages/ca/authority.hpp"
#include "messages/ca/parts.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/cluster/history.hpp"
#include "storage/data_dir/quorum_recovery.hpp"

namespace troupe::agent {

using gateway::cli::terminal;
using messages::errc;
using messages::failure;
using messages::result;
using storage::data_directory;
using storage::working_copy;

result<struct ::stat> find_raft_data(const std::filesystem::path& path) {
  for (const char* name : {"log", "state", "cluster-id"}) {
    struct ::stat found {};
    if (::stat((path / name).c_str(), &found) == 0)
      return found;
    if (errno != ENOENT && errno != ENOTDIR)
      return storage::file_failure(errno, "reading", path);
  }
  return failure{errc::bad_request, path.string() + " is not a server's data directory"};
}

result<data_directory> lock_stopped_server(const std::filesystem::path& path) {
  if (const auto found = find_raft_data(path); !found)
    return found.error();
  auto directory = data_directory::open(path);
  if (!directory && directory.error().code == errc::conflict)
    return failure{errc::conflict, directory.error().detail + ": stop the server first"};
  return directory;
}

std::string stored_node_id(const std::filesystem::path& path) {
  return messages::in_one_line(storage::read_small_file(path / "node-id"));
}

void print_storage_warnings(const storage::server_storage& server, const terminal& with) {
  for (const auto& warning : server.warnings)
    with.err("Warning: " + warning + "\n");
}

std::string server_table(const messages::RaftConfiguration& servers) {
  std::string text = fmt::format("{:<36}  {:<21}  {:<5}  {}\n", "ID", "Address", "Voter", "Node");
  for (const auto& one : servers.servers())
    text += fmt::format("{:<36}  {:<21}  {:<5}  {}\n", messages::in_one_line(one.id()),
                        messages::in_one_line(one.address()), !one.non_voter(),
                        messages::in_one_line(one.node()));
  return text;
}

result<std::unique_ptr<working_copy>> open_temporary_copy(const data_directory& directory,
                                                          const terminal& with) {
  std::error_code error;
  const auto temporary = std::filesystem::temp_directory_path(error);
  if (error)
    return failure{errc::io, "TMPDIR is not a directory: " + error.message()};
  auto copy = working_copy::make(directory, temporary);
  if (!copy)
    return copy;
  if (auto opened = (*copy)->open(); !opened)
    return opened.error();
  print_storage_warnings((*copy)->server(), with);
  return copy;
}

bool has_complete_log(const storage::server_storage& server) {
  return !server.log->hard_state().refilling() && server.log->view().last_index().value > 0;
}

std::string describe_server(const data_directory& directory,
                            const storage::server_storage& server) {
  const auto& log = server.log->view();
  const auto last_write = storage::last_write_ms(log);
  const std::pair<const char*, std::string> lines[] = {
      {"Node ID:", stored_node_id(directory.path())},
      {"Cluster ID:", messages::cluster_id_text(server.identity.id)},
      {"Recoveries:", std::to_string(messages::recoveries(server.identity.generation))},
      {"Last term:",
       std::to_string(log.term_at(log.last_index()).value_or(messages::term{}).value)},
      {"Last index:", std::to_string(log.last_index().value)},
      {"Last write:",
       last_write == 0 ? "unknown" : messages::certificates::utc_text(last_write / 1000)},
      {"Applied index:", std::to_string(server.machine->applied().index.value)},
      {"Complete:",
       has_complete_log(server) ? "yes" : "no (it may lack writes that it acknowledged)"}};
  std::string text;
  for (const auto& [name, value] : lines)
    text += fmt::format("{:<15} {}\n", name, value);
  return text + "\n" + server_table(storage::latest_configuration(server));
}

}  // namespace troupe::agent
