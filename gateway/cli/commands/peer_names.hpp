// Finds misspelt peers. The API accepts them, because a peer may be named before it exists.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"

namespace troupe::gateway::cli {

// Unset if they cannot be listed, as without peering:read.
std::optional<std::vector<std::string>> peering_names(const api_client& client);

// Peers and services are matched without case.
bool has_name(const std::vector<std::string>& names, const std::string& name);

// ` Did you mean "east"?`, or empty if no candidate is near.
std::string name_suggestion(const std::string& name, const std::vector<std::string>& candidates);

// On standard error. Silent if the peerings cannot be listed.
void warn_of_unknown_peers(const api_client& client, const std::set<std::string>& peers,
                           const terminal& with);

}  // namespace troupe::gateway::cli
