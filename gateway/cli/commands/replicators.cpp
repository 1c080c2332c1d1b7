#include "gateway/cli/commands/replicators.hpp"

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"

namespace troupe::gateway::cli {

namespace {

// A line for each, after a line break.
std::string removal_names(const json_object& row) {
  const auto names = strings_in(row, "PendingRemovalNames");
  std::string lines;
  for (const auto& name : names)
    lines += "\n    " + name;
  if (!names.empty() && std::to_string(names.size()) != number_at(row, "PendingRemovals"))
    lines += "\n    ...";
  return lines;
}

}  // namespace

std::string replicator_name(const json_object& row) {
  const auto prefix = text_at(row, "Prefix");
  return text_at(row, "Kind") + (prefix.empty() ? "" : " " + prefix);
}

std::string loss_on_resume(const json_object& row) {
  if (!row.contains("PendingRemovals"))
    return "what resuming removes is not known yet";
  const auto count = number_at(row, "PendingRemovals");
  if (count == "0")
    return {};
  if (text_at(row, "Kind") == "ca")
    return "resuming changes the trust domain";
  return fmt::format("resuming removes {} item{} from {}{}", count, count == "1" ? "" : "s",
                     text_at(row, "Destination"), removal_names(row));
}

std::string comparison_failure(const json_object& row) {
  const auto error = text_at(row, "LastErrorMessage");
  if (row.contains("PendingRemovals") || text_at(row, "State") == "ok" || error.empty() ||
      error == text_at(row, "StopReason"))
    return {};
  return fmt::format("  {} fails: {}\n", replicator_name(row), error);
}

int accept_source(const api_client& client, const std::string& source,
                  const std::map<std::string, std::string>& ids, const terminal& with) {
  for (const auto& [destination, id] : ids) {
    const auto path = fmt::format("{}/source/{}", replication_path, escape(source, false));
    const auto response = client.expect("PUT", path, {{"cluster-id", id}, {"dc", destination}});
    if (!response)
      return failed_request(with, "Error resuming replication to " + destination, response.error());
    with.out(fmt::format("Replication from {} to {} resumes with cluster {}\n", source, destination,
                         id));
  }
  return 0;
}

}  // namespace troupe::gateway::cli
