// Warns on standard error if a change of intentions cuts observed traffic. Call it before the
// write.
#pragma once

#include <string>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"
#include "messages/mesh/intention.pb.h"

namespace troupe::gateway::cli {

// For a whole entry. One without sources is deleted.
void warn_of_cut_traffic(const api_client& client, const messages::ServiceIntentions& entry,
                         const terminal& with);
// For one intention. With an empty action it is deleted.
void warn_of_cut_traffic(const api_client& client, const messages::Intention& pair,
                         const std::string& action, const terminal& with);

}  // namespace troupe::gateway::cli
