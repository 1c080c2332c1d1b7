// The stored keys that an input replaces without naming them, such as the last item of a list that
// has become shorter. They are sent as deletions, so the servers check the permission for each.
#pragma once

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/kv_change/wanted_keys.hpp"

namespace troupe::gateway::cli {

// Fails if ACLs hide a part of a list.
messages::result<void> add_replaced_keys(const command_context& ctx, const input_shape& shape,
                                         messages::KvApply& change);

}  // namespace troupe::gateway::cli
