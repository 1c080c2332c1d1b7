// operator cluster: choosing the cluster that agents, servers and replicators follow.
#pragma once

#include <string>
#include <vector>

#include "gateway/cli/command_context.hpp"

namespace troupe::gateway::cli {

std::vector<command> cluster_commands();

// The body of `operator cluster accept`.
int accept_cluster(command_context& ctx);

// Its steps, which `adopt` and `discard` run alone. Those that return an int print their outcome,
// and return the exit code.

// The dry run of a discard. Its status is 400 if the agent or the leader predates 0.14.0.
messages::result<typed_response<json_object>> preview_discard(const api_client& client);
// `other`: an element of that response's Others.
std::string loss_on_discard(const json_object& other);
int request_discard(const command_context& ctx, const std::string& cluster, bool force);
int request_adoption(const command_context& ctx);

}  // namespace troupe::gateway::cli
