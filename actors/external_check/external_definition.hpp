// Which rows of the catalog are external checks, and what an agent runs for one. Pure.
#pragma once

#include <string>
#include <string_view>

#include "messages/agent/agent.pb.h"
#include "messages/result.hpp"

namespace troupe::actors::external {

inline constexpr const char* external_node_key = "external-node";
// The Type of a check whose status agents keep. So any leader knows that nobody does once its node
// is not external.
inline constexpr const char* external_check_type = "troupe-external";
// consul-esm keeps this check for a node that it pings.
inline constexpr std::string_view esm_ping_check = "externalNodeHealth";

bool marks_external_node(const google::protobuf::Map<std::string, std::string>& meta);
// False for a check whose owner writes its status.
bool expects_runner(const messages::HealthCheck& row);

struct external_plan {
  messages::CheckDefinition definition;
  std::string host;
};
messages::result<external_plan> plan_external_check(const messages::HealthCheck& row);

// The checker's own guard, whatever a server sends.
bool is_network_check(const messages::CheckDefinition& definition);

}  // namespace troupe::actors::external
