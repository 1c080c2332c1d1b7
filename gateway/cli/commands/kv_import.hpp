// kv import: writes again what `kv export` made, or what GET /v1/kv/?recurse answered.
#pragma once

#include <string>
#include <vector>

#include "gateway/cli/command.hpp"
#include "gateway/cli/command_context.hpp"
#include "messages/kv/kv.pb.h"

namespace troupe::gateway::cli {

// The output of `kv export`. One object is a list of one. It warns of unknown fields.
messages::result<std::vector<messages::KvEntry>> parse_exported_entries(const std::string& text,
                                                                        const terminal& with);

// Nothing is written of data that is not sound as a whole. What the agent then refuses is named,
// and the rest is written all the same.
int kv_import(command_context& ctx);

// Imports the keys under a prefix from another datacenter. Returns the exit code.
int copy_keys(const command_context& ctx, const std::string& source, const std::string& prefix);

}  // namespace troupe::gateway::cli
