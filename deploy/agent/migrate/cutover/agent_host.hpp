// One host's agent during a switch or a move: its unit, configuration, API and progress record.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <boost/json.hpp>

#include "deploy/agent/migrate/cutover/agent_unit.hpp"
#include "deploy/agent/migrate/findings.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::agent::migrate {

class agent_host {
 public:
  // Waits until no other command works on that unit. It enters the agent's working directory.
  static messages::result<agent_host> open(const std::string& unit);

  // Without waiting. Empty: there is none.
  static messages::result<boost::json::object> read_record(const agent_unit& unit);

  // The arguments are those of the record, or else of the running agent. Fails if there are none.
  messages::result<agent_config> config() const;
  // `client`, at the address that the configuration gives the API.
  static messages::result<gateway::cli::api_client> api_of(const agent_config& config,
                                                           const gateway::cli::api_client& client);

  // Whether that program is installed, and accepts the configuration.
  void check_program(agent_program target, const agent_config& config, findings& found) const;
  // To export for, such as 1.14.11. Fails if the unit's own program is not Consul.
  messages::result<std::string> consul_version() const;

  // Adds the agent's arguments, which a stopped one no longer shows.
  messages::result<void> save_record();
  messages::result<void> remove_record();

  agent_unit unit;
  int pid = 0;                 // when it was opened
  boost::json::object record;  // empty: nothing is under way

 private:
  agent_host(agent_unit opened, storage::owned_descriptor lock)
      : unit(std::move(opened)), lock_(std::move(lock)) {}

  messages::result<void> read_process();

  storage::owned_descriptor lock_;
  std::vector<std::string> arguments_;  // from "agent" on
  std::string directory_;
};

// "consul" or "troupe", as in -to and in records.
std::optional<agent_program> parse_program(std::string_view text);
const char* flag_value_of(agent_program which);

// GET that gives up after a few seconds, since an agent without a leader holds requests. Fails
// with errc::io without a response, and with errc::forbidden for status 403.
messages::result<boost::json::value> read_briefly(gateway::cli::api_client client,
                                                  const std::string& path);

}  // namespace troupe::agent::migrate
