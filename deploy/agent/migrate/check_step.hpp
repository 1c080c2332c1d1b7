// `migrate check`: where a migration stands, and what would stop its next step.
#pragma once

#include <string>
#include <vector>

#include "deploy/agent/migrate/findings.hpp"
#include "gateway/cli/command_context.hpp"

namespace troupe::agent::migrate {

struct step_options {
  std::vector<std::string> paths;   // an agent's configuration
  bool goes_back = false;           // if the servers run troupe
  std::string consul_version = {};  // of the way back; empty: the tested one
  bool accepts_loss = false;
  std::string consul_binary = "consul";

  void add_flags(messages::go_flags& flags);
  messages::result<versions::release> export_version() const;
};

struct step_report {
  findings found;
  std::string datacenter;
  bool is_local = false;  // it is the agent's own
  bool has_snapshot = false;
  bool agent_is_consul = false;
  bool servers_are_consul = false;
  std::string after_save;         // what follows `migrate save`
  bool servers_are_next = false;  // nothing else must move before them
};

// Fails only for an invalid version, or if the agent cannot be reached. It leaves out the
// configuration of a client.
messages::result<step_report> check_next_step(const gateway::cli::command_context& ctx,
                                              const step_options& options);

}  // namespace troupe::agent::migrate
