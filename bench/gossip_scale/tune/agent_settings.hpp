// The failure detector's settings as an agent's configuration has them.
#pragma once

#include <string>
#include <vector>

#include "actors/gossip_member/swim/swim_settings.hpp"
#include "messages/gossip/exclusion_timing.hpp"
#include "messages/result.hpp"

namespace troupe::gossip_scale {

struct agent_settings {
  actors::gossip::swim::swim_settings detector;
  messages::exclusion_timing exclusion;
};

// The defaults of the pool, overridden by these files and directories in order.
messages::result<agent_settings> read_agent_settings(const std::vector<std::string>& paths,
                                                     bool is_wan,
                                                     std::vector<std::string>& warnings);

// The gossip_lan or gossip_wan block, in HCL.
std::string settings_block(const actors::gossip::swim::swim_settings& settings, bool is_wan);
bool has_same_block(const actors::gossip::swim::swim_settings& one,
                    const actors::gossip::swim::swim_settings& other);

}  // namespace troupe::gossip_scale
