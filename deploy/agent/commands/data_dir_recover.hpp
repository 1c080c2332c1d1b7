// data-dir recover: the steps of a recovery that work on a server's files.
#pragma once

#include "gateway/cli/command_context.hpp"

namespace troupe::agent {

int recover_data_dir(gateway::cli::command_context& ctx);

}  // namespace troupe::agent
