#include "deploy/agent/node/peers_file.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include "actors/runtime/outside.hpp"
#include "actors/system/target_url.hpp"
#include "actors/system/text_file.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/hcl/parse_options.hpp"
#include "messages/limits/raft.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/uuid.hpp"
#include "storage/data_dir/quorum_recovery.hpp"

namespace troupe::agent {

using messages::errc;
using messages::failure;
using messages::go_quote;
using messages::RaftConfiguration;
using messages::RaftServer;
using messages::result;

namespace {

constexpr std::string_view peers_example =
    R"([{"id": "NODE-ID", "address": "10.0.0.1:8300", "non_voter": false}])";

failure invalid_peers(std::string why) {
  return {errc::bad_request, std::move(why)};
}

bool is_ip_and_port(const std::string& address) {
  const auto parts = actors::split_host_port(address);
  return parts && actors::port_number(parts->port) != 0 && messages::is_ip(parts->host);
}

// An unknown key is refused: a misspelt non_voter would change the quorum.
result<RaftServer> parse_peer(const boost::json::value& entry) {
  if (!entry.is_object())
    return invalid_peers(fmt::format("expected an object, as in {}", peers_example));
  RaftServer server;
  for (const auto& [key, value] : entry.get_object()) {
    const auto name = messages::folded(std::string(key));
    if (name == "id" && value.is_string())
      server.set_id(messages::folded(std::string(value.get_string())));
    else if (name == "address" && value.is_string())
      server.set_address(std::string(value.get_string()));
    else if (name == "non_voter" && (value.is_bool() || value.is_null()))
      server.set_non_voter(value.is_bool() && value.get_bool());
    else
      return invalid_peers(fmt::format("{} is an unknown key or has the wrong type; expected {}",
                                       go_quote(std::string(key)), peers_example));
  }
  if (!messages::is_uuid(server.id()))
    return invalid_peers(fmt::format("id {} is not a UUID; see the file node-id on that server",
                                     go_quote(server.id())));
  if (!is_ip_and_port(server.address()))
    return invalid_peers(fmt::format("address {} is not an IP address with the server RPC port",
                                     go_quote(server.address())));
  return server;
}

result<RaftConfiguration> parse_peers(const std::string& text, const std::string& own_id) {
  boost::json::error_code error;
  boost::json::parser parser;
  const auto read = text.substr(0, parser.write(text, error));
  if (error)
    return invalid_peers(fmt::format("invalid JSON in line {}: {}; expected {}",
                                     std::ranges::count(read, '\n') + 1, error.message(),
                                     peers_example));
  // A missing "}, {" would drop a server from the quorum.
  if (const auto unique = messages::hcl::json_documents(text, 1); !unique)
    return unique.error();
  const auto document = parser.release();
  if (!document.is_array())
    return invalid_peers(fmt::format("not a list; expected {}", peers_example));
  RaftConfiguration servers;
  std::set<std::string> seen;
  for (const auto& entry : document.get_array()) {
    auto server = parse_peer(entry);
    const auto number = servers.servers_size() + 1;
    if (!server)
      return invalid_peers(fmt::format("entry {}: {}", number, server.error().detail));
    for (const auto& unique : {server->id(), server->address()}) {
      if (!seen.insert(unique).second)
        return invalid_peers(fmt::format("entry {}: {} is listed twice", number, unique));
    }
    if (server->id() == messages::folded(own_id))
      server->set_id(own_id);
    *servers.add_servers() = std::move(*server);
  }
  if (!seen.contains(messages::folded(own_id)))
    return invalid_peers(fmt::format("this server's ID, {}, is not listed", own_id));
  if (std::ranges::all_of(servers.servers(), [](const auto& one) { return one.non_voter(); }))
    return invalid_peers("at least one server must be a voter");
  if (static_cast<std::size_t>(servers.servers_size()) > messages::limits::raft_servers_max)
    return invalid_peers(fmt::format("more than {} servers", messages::limits::raft_servers_max));
  return servers;
}

}  // namespace

result<RaftConfiguration> read_peers_file(const std::string& path, const std::string& own_id) {
  const auto text = actors::read_text_file(path, {.bytes_max = 1 << 20});
  if (!text)
    return text.error();
  auto servers = parse_peers(*text, own_id);
  if (!servers)
    return invalid_peers(path + ": " + servers.error().detail);
  return servers;
}

result<void> recover_from_peers_file(const storage::data_directory& directory,
                                     storage::server_storage& server, const std::string& own_id) {
  const auto file = directory.path() / "raft" / "peers.json";
  std::error_code error;
  std::filesystem::create_directory(file.parent_path(), error);  // Consul's runbooks expect it
  if (!std::filesystem::exists(std::filesystem::symlink_status(file, error)))
    return {};
  const auto failed = [](const failure& why) {
    return with_detail(why, "quorum recovery failed: " + why.detail +
                                ". Correct or delete raft/peers.json, and start again");
  };
  auto servers = read_peers_file(file.string(), own_id);
  if (!servers)
    return failed(servers.error());
  // A file that stays would recover the cluster again at every start.
  if (::access(file.parent_path().c_str(), W_OK) != 0)
    return failed(storage::file_failure(errno, "deleting", file));
  const int count = servers->servers_size();
  if (auto recovered = storage::recover_quorum(directory, server, *std::move(servers),
                                               actors::unix_now_ns() / 1'000'000);
      !recovered)
    return failed(recovered.error());
  std::filesystem::remove(file, error);
  if (error)
    return failed(storage::file_failure(error.value(), "deleting", file));
  actors::log::warn("raft: recovered the configuration from peers.json, and deleted it: servers={}",
                    count);
  return storage::sync_directory(file.parent_path());
}

}  // namespace troupe::agent
