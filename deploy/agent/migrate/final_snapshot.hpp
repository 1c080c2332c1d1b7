// `migrate save`: stops a datacenter's servers around its last snapshot.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include <boost/json/object.hpp>

#include "gateway/cli/command_context.hpp"

namespace troupe::agent::migrate {

struct save_options {
  std::string file;
  std::string stop_command;  // empty: the operator stops the servers
  std::chrono::nanoseconds timeout = std::chrono::minutes{10};  // for each step
  std::function<messages::result<void>()> check;                // before any server stops
  // In place of stop_command. It may return before that server has stopped.
  std::function<messages::result<void>(const std::string& node)> stop;
  std::function<bool()> is_abandoned;  // unset: never
  bool accepts_lost_locks = false;
};

// The client names the leader's agent. On success all servers have stopped, and the file has every
// acknowledged write. After a failure there is no file. Its responses_beside() are for `verify`.
messages::result<void> save_final_snapshot(const gateway::cli::command_context& ctx,
                                           const save_options& options);

// Only a refused connection shows that a server has stopped: a silent one may be cut off.
messages::result<bool> is_listening(const std::string& name, const std::string& address,
                                    std::chrono::milliseconds timeout = std::chrono::seconds{3});

// Whether that node's failure in gossip ends the session.
bool ends_with_node(const boost::json::object& session, const std::string& node);

// Tells troupe's clients to hold their requests while the servers are away, or no longer to.
messages::result<void> announce_migration(gateway::cli::api_client client, bool is_under_way);

}  // namespace troupe::agent::migrate
