// The agent's log: lines on standard output and, if wanted, in a file, in Consul's form,
//   2026-11-22T15:21:08.549Z [WARN]  agent: text
// or one JSON object a line; to syslog, if wanted; and to all who watch it
// (actors/telemetry/log_watch.hpp).
#pragma once

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

// Fails with a line that names the file.
messages::result<void> set_up_log(const log_options& options);

// Of all that it writes, from now on; any thread. Who watches has a level of his own.
void set_log_level(const std::string& level);

// What an operator asked for: he sees it whatever level he keeps.
void log_as_asked(const std::string& line);

}  // namespace troupe::agent
