#include "gateway/cli/commands/replicators.hpp"

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"

namespace troupe::gateway::cli {

namespace {

// `what`: Removal or Change. Each name is on a line of its own.
std::string pending_items(const json_object& row, const std::string& what, std::string_view where) {
  const auto count = number_at(row, ("Pending" + what + "s").c_str());
  const auto names = strings_in(row, ("Pending" + what + "Names").c_str());
  auto text = fmt::format("{} item{} {} {}", count, count == "1" ? "" : "s", where,
                          text_at(row, "Destination"));
  for (const auto& name : names)
    text += "\n    " + name;
  if (!names.empty() && std::to_string(names.size()) != count)
    text += "\n    ...";
  return text;
}

}  // namespace

std::string replicator_name(const json_object& row) {
  const auto prefix = text_at(row, "Prefix");
  return text_at(row, "Kind") + (prefix.empty() ? "" : " " + prefix);
}

std::string loss_on_resume(const json_object& row) {
  if (!row.contains("PendingRemovals"))
    return "what resuming removes is not known yet";
  if (number_at(row, "PendingRemovals") == "0")
    return {};
  if (text_at(row, "Kind") == "ca")
    return "resuming changes the trust domain";
  return "resuming removes " + pending_items(row, "Removal", "from");
}

std::string changes_on_resume(const json_object& row) {
  if (!row.contains("PendingRemovals") || text_at(row, "Kind") == "ca")
    return {};
  if (!row.contains("PendingChanges"))
    return "its leader predates 0.14.0, and cannot tell what resuming replaces or adds";
  return number_at(row, "PendingChanges") == "0"
             ? ""
             : "resuming replaces or adds " + pending_items(row, "Change", "in");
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
