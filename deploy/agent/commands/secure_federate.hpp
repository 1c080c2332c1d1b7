// secure federate: a token by which the first server of another datacenter joins this one.
#pragma once

#include "gateway/cli/command.hpp"

namespace troupe::agent {

gateway::cli::command secure_federate_command();

}  // namespace troupe::agent
