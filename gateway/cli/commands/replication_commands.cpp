// operator replication: the status of a datacenter's replicators, and resuming stopped ones.
#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/replicators.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

std::string replicator_lag(const json::object& row) {
  const auto* found = row.if_contains("LagSeconds");
  boost::system::error_code ignored;
  return fmt::format("{:.1f}s", found == nullptr ? 0.0 : found->to_number<double>(ignored));
}

std::string replicator_notes(const json::object& row) {
  std::string notes;
  const auto note = [&](const std::string& text) { notes += fmt::format("  {}\n", text); };
  const auto reason = text_at(row, "StopReason");
  if (!reason.empty()) {
    const auto loss = loss_on_resume(row);
    note(fmt::format("stopped: {}; {}", reason, loss.empty() ? "resuming removes nothing" : loss));
  }
  if (const auto error = text_at(row, "LastErrorMessage"); !error.empty() && error != reason)
    note(fmt::format("latest error, at {}: {}", text_at(row, "LastError"), error));
  if (row.contains("ShadowedKeys"))
    note(fmt::format("keys not replicated because {} wrote its own: {}",
                     text_at(row, "Destination"), number_at(row, "ShadowedKeys")));
  if (notes.empty())
    return notes;
  return fmt::format("\n{} from {} to {}:\n{}", replicator_name(row), text_at(row, "Source"),
                     text_at(row, "Destination"), notes);
}

int show_replication(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto response = ctx.client.expect<object_list>("GET", replication_path);
  if (!response)
    return failed_request(ctx, "Error reading the replication status", response.error());
  std::vector<std::vector<std::string>> rows{
      {"Replicator", "Source", "Destination", "State", "Lag", "Index"}};
  std::string notes;
  bool is_healthy = true;
  for (const auto& row : response->value) {
    const auto state = text_at(row, "State");
    rows.push_back({replicator_name(row), text_at(row, "Source"), text_at(row, "Destination"),
                    state, replicator_lag(row), number_at(row, "ReplicatedIndex")});
    notes += replicator_notes(row);
    is_healthy = is_healthy && state == "ok";
  }
  if (ctx.is_json())
    show_json(response->body, ctx);
  else
    ctx.out(rows.size() == 1 ? "This datacenter has no replicators\n" : table(rows) + notes);
  return is_healthy ? 0 : 2;
}

// Each replicator notices a new cluster on its own, and then compares both sides. It stays "ok"
// while its request waits for the source, so that counts only with a success since `first`.
bool have_replicators_decided(const object_list& first, const object_list& rows,
                              bool needs_removals) {
  if (std::ranges::any_of(rows, [](const auto& row) { return text_at(row, "State") == "stopped"; }))
    return !needs_removals || std::ranges::all_of(rows, [](const auto& row) {
      return row.contains("PendingRemovals");
    });
  return std::ranges::equal(first, rows, [](const auto& before, const auto& row) {
    return text_at(row, "State") == "ok" &&
           text_at(row, "LastSuccess") != text_at(before, "LastSuccess");
  });
}

// After `timeout`, returns them as they are.
messages::result<object_list> await_replicators(const command_context& ctx,
                                                const std::string& source, bool needs_removals,
                                                std::chrono::nanoseconds timeout) {
  const auto deadline = attention::clock::now() + timeout;
  object_list first;
  for (bool is_first = true;; is_first = false) {
    auto response = ctx.client.expect<object_list>("GET", replication_path);
    if (!response)
      return response.error();
    auto& rows = response->value;
    std::erase_if(rows, [&](const auto& row) { return text_at(row, "Source") != source; });
    if (is_first)
      first = rows;
    if (have_replicators_decided(first, rows, needs_removals) ||
        attention::clock::now() >= deadline)
      return std::move(rows);
    if (is_first)
      ctx.err(fmt::format("Waiting for the replicators to compare with {}...\n", source));
    pause_for(std::chrono::milliseconds{200});
  }
}

int resume_replication(command_context& ctx) {
  std::string source;
  bool force = false;
  std::chrono::nanoseconds timeout = std::chrono::seconds{30};
  ctx.flags.add("source", &source, "The datacenter that was rebuilt. Required.")
      .add("force", &force, "Resume even if that removes data or changes the trust domain.")
      .add("timeout", &timeout, "Time to wait for the replicators to compare both sides.");
  if (const auto done = ctx.parse())
    return *done;
  if (source.empty())
    return ctx.usage_error("Error: name the rebuilt datacenter with -source");
  source = messages::folded(source);
  const auto rows = await_replicators(ctx, source, !force, timeout);
  if (!rows)
    return failed_request(ctx, "Error reading the replication status", rows.error());
  std::map<std::string, std::string> ids;
  std::string losses;
  std::string failures;
  for (const auto& row : *rows) {
    if (text_at(row, "State") == "stopped")
      ids[text_at(row, "Destination")] = text_at(row, "SourceClusterID");
    // One that has not noticed the new cluster yet resumes as well.
    if (const auto loss = loss_on_resume(row); !loss.empty())
      losses += fmt::format("  {}: {}\n", replicator_name(row), loss);
    failures += comparison_failure(row);
  }
  ctx.err(failures);
  if (ids.empty())
    return ctx.fail(fmt::format("Error: no replicator from \"{}\" is stopped", source));
  if (!losses.empty() && !force) {
    ctx.err(
        fmt::format("Error: replication stays stopped:\n{}Restore the data in {} first, or "
                    "accept this with -force.\n",
                    losses, source));
    return 1;
  }
  return accept_source(ctx.client, source, ids, ctx);
}

}  // namespace

std::vector<command> replication_commands() {
  return {
      {"operator replication status", "Show each replicator's state, lag and latest error",
       syntax::strict("[options]"),
       "Shows the replicators of ACLs, config entries, the CA and keys that run in\n"
       "this datacenter. Exits with 2 unless all of them are ok.",
       "$0 operator replication status", show_replication},
      {"operator replication resume", "Resume replication from a rebuilt datacenter",
       syntax::strict("[options]"),
       "Replicators stop when their source has a new cluster ID. This accepts the new\n"
       "ID, and the replicas then follow the rebuilt source. Without -force it\n"
       "refuses if that would remove data or change the trust domain. In the source,\n"
       "`$0 operator cluster accept` does this for all datacenters.",
       "$0 operator replication resume -source=dc1", resume_replication},
  };
}

}  // namespace troupe::gateway::cli
