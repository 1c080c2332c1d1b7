// DebugConfig of /v1/agent/self: the configuration that came of files and flags, under Consul's
// names. Keys and passwords are "hidden".
#pragma once

#include <string>

#include <google/protobuf/struct.pb.h>

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

google::protobuf::Struct debug_config(const agent_config& config, const std::string& id);

}  // namespace troupe::agent
