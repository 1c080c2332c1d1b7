// The rows of GET /v1/operator/replication, and resuming the stopped ones.
#pragma once

#include <map>
#include <string>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"

namespace troupe::gateway::cli {

inline constexpr const char* replication_path = "/v1/operator/replication";

std::string replicator_name(const json_object& row);
// Empty: resuming removes nothing.
std::string loss_on_resume(const json_object& row);
// The same for what it replaces or adds, which may undo a write or a revocation.
std::string changes_on_resume(const json_object& row);
// A line that says why it has not compared both sides; empty: no error is known.
std::string comparison_failure(const json_object& row);
// `ids`: the source's new cluster ID, by destination. Returns the exit code.
int accept_source(const api_client& client, const std::string& source,
                  const std::map<std::string, std::string>& ids, const terminal& with);

}  // namespace troupe::gateway::cli
