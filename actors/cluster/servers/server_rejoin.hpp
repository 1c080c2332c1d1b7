// Servers that were rebuilt at their old addresses acknowledge a client agent's pings, but do not
// know it and send it no gossip. Without a join it would learn their new IDs only by the next
// periodic push/pull.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "actors/runtime/node_context.hpp"

namespace troupe::actors::servers {

// One join merges the pools, so the agents of a large pool spread theirs out, and most need none.
std::chrono::milliseconds rejoin_delay(std::size_t members);

// The function takes the ID of a server that another node has replaced, on any thread. It joins the
// servers again, unless gossip reports the replacement soon.
std::function<void(const std::string& id)> make_rejoiner(const node_context& node);

}  // namespace troupe::actors::servers
