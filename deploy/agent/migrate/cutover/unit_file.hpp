// The ExecStart= of an agent's systemd unit, as text. Pure.
#pragma once

#include <string>
#include <vector>

#include "messages/result.hpp"

namespace troupe::agent::migrate {

struct start_command {
  std::string prefix;     // such as "-"
  std::string program;    // without quotes
  std::string arguments;  // from "agent" on, as written: systemd expands and splits them

  // The lines of a drop-in that runs `other` with the same arguments, followed by `flags`.
  std::string with(const std::string& other, const std::vector<std::string>& flags) const;
};

// `files`: the texts of the unit and its drop-ins, in systemd's order. Fails unless the command is
// PROGRAM agent ....
messages::result<start_command> find_start_command(const std::vector<std::string>& files);

}  // namespace troupe::agent::migrate
