// The systemd unit of a host's Consul agent. A drop-in replaces only its program, so its name,
// user, sandbox and dependent units stay as they are.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "deploy/agent/migrate/cutover/move_plan.hpp"
#include "deploy/agent/migrate/cutover/unit_file.hpp"

namespace troupe::agent::migrate {

class agent_unit {
 public:
  static messages::result<agent_unit> open(const std::string& name);

  const std::string& name() const { return name_; }
  const std::string& path() const { return path_; }
  // Where this host records a switch or a move.
  std::filesystem::path state_folder() const;
  agent_program program() const;
  // Whether configure() has added it.
  bool has_flag(const std::string& flag) const;
  const std::string& consul_binary() const { return command_.program; }
  // 0: it does not run.
  messages::result<int> main_pid() const;
  // Fails, with the end of its journal, if it is neither running nor about to start.
  messages::result<void> check_started() const;

  // These take effect at the next start. With `is_held`, stop() lasts until start().
  messages::result<void> configure(agent_program which, const std::vector<std::string>& flags,
                                   bool is_held) const;
  messages::result<void> hold(bool is_held) const;
  // What configure() would write.
  std::string describe(agent_program which, const std::vector<std::string>& flags) const;

  // Both need the hold, and use SIGKILL: an agent that leaves loses its node and sessions.
  messages::result<void> stop() const;
  messages::result<void> restart() const;
  messages::result<void> start() const;

  // Runs `troupe migrate step` in a transient unit, which outlives this command and its session.
  messages::result<void> detach_step(const std::string& request) const;

 private:
  messages::result<std::map<std::string, std::string>> properties(const char* names) const;
  messages::result<void> kill_and(const char* then) const;
  std::filesystem::path drop_in(const char* file) const;
  std::string program_text(agent_program which, const std::vector<std::string>& flags) const;

  std::string name_;
  std::string path_;
  start_command command_;  // without our drop-ins
};

// This program, as a unit would start it.
std::string own_program_path();

}  // namespace troupe::agent::migrate
