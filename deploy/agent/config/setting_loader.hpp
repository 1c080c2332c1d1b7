// Fills agent_settings by the declarations: aliases, inheritance, defaults and ranges.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "messages/agent/config.pb.h"
#include "messages/agent/config_struct.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

// Fails with errc::bad_request for the first value that is out of its range.
messages::result<void> load_settings(const messages::Config& given, bool dev, agent_settings& to,
                                     std::vector<std::string>& warnings);

using setting_member =
    std::variant<bool*, std::int32_t*, std::int64_t*, double*, std::chrono::nanoseconds*,
                 std::string*, std::vector<std::string>*, std::map<std::string, std::string>*,
                 std::map<std::string, std::chrono::nanoseconds>*, messages::allowed_networks*>;

// By key. Of repeated blocks, the first one.
std::map<std::string, setting_member> setting_members(agent_settings& settings);

}  // namespace troupe::agent
