// Keeps a copy of a running server's data directory from starting. It would take the original's
// place at its next restart, and two logs under one ID can lose acknowledged writes.
#pragma once

#include <functional>
#include <string>

#include "actors/rpc/transport/handshake.hpp"
#include "messages/result.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

// If the directory was last used at another RPC address, this asks who runs there. `plan_dial`
// supplies this node's greeting and TLS for that.
messages::result<void> refuse_copy(
    const storage::data_directory& directory, const std::string& id, const std::string& address,
    const std::function<messages::result<actors::link::dial_plan>()>& plan_dial);

}  // namespace troupe::agent
