// operator cluster accept: discards other clusters, adopts this one, and resumes its replicators.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/attention.hpp"
#include "gateway/cli/commands/cluster_commands.hpp"
#include "gateway/cli/commands/config_commands.hpp"
#include "gateway/cli/commands/kv_import.hpp"
#include "gateway/cli/commands/replicators.hpp"
#include "gateway/cli/json_text.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr std::chrono::milliseconds accept_poll_interval{200};

struct accept_options {
  bool dry_run = false;
  bool force = false;
  bool copy_back = false;
  std::chrono::nanoseconds timeout = std::chrono::seconds{30};
};

// The replicators of one datacenter that follow a former cluster of the accepted one's datacenter.
struct stopped_replicators {
  object_list rows;
  std::string unchecked = {};  // why nothing is known
  bool is_settled = true;      // waiting would tell no more
};

class cluster_acceptance {
 public:
  cluster_acceptance(const command_context& ctx, const accept_options& options,
                     const json_object& preview)
      : ctx_(ctx),
        options_(options),
        datacenter_(text_at(preview, "Datacenter")),
        cluster_id_(text_at(preview, "ClusterID")),
        others_(objects_in(preview, "Others")) {}

  int run(const string_list& datacenters) {
    for (const auto& other : others_)
      ctx_.out(loss_on_discard(other));
    if (const auto why = discard_obstacle(); !why.empty())
      return ctx_.fail("Error: nothing was changed: " + why);
    for (const auto& name : datacenters)
      replicators_[name] = {.rows = {}, .is_settled = false};
    await_replicators();
    if (options_.copy_back && !options_.dry_run && !copy_back())
      return ctx_.fail("Error: the copy is incomplete, so the cluster was not accepted");
    bool has_losses = !others_.empty();
    for (const auto& [name, found] : replicators_)
      has_losses = print_losses(found) || has_losses;
    ctx_.out(
        "Agents that refuse this cluster will apply its ACLs and intentions, which may allow more "
        "than their former ones.\n");
    if (options_.dry_run && options_.copy_back && has_losses)
      return finish(
          "Dry run: the copy saves the listed keys and config entries that a replica has. Anything "
          "else needs -force\n");
    if (options_.dry_run)
      return finish(has_losses ? "Dry run: accepting this cluster needs -force\n"
                               : "Dry run: no server or replica would lose data\n");
    if (has_losses && !options_.force)
      return ctx_.fail(
          "Error: the cluster was not accepted. Save or restore what is listed above (-copy-back "
          "saves the replicas' keys and config entries), or accept its loss with -force");
    return apply();
  }

 private:
  // Empty: none.
  std::string discard_obstacle() const {
    for (const auto& other : others_) {
      if (bool_at(other, "LaterRecovery"))
        return fmt::format(
            "cluster {} is newer: a later recovery of this one. To keep it, run this command on "
            "one of its servers. If it is a stray copy, see troubleshooting.md#two-clusters",
            text_at(other, "ID"));
      if (other.contains("Error"))
        return text_at(other, "Error");
    }
    return {};
  }

  bool sees_this_cluster(const json_object& row) const {
    return text_at(row, "SourceClusterID") == cluster_id_;
  }

  bool is_copied_back(const json_object& row) const {
    const auto kind = text_at(row, "Kind");
    return sees_this_cluster(row) && (kind == "kv" || kind == "config-entries");
  }

  bool has_compared(const json_object& row) const {
    return row.contains("PendingRemovals") &&
           !(has_copied_ && is_copied_back(row) &&
             !(loss_on_resume(row) + changes_on_resume(row)).empty());
  }

  stopped_replicators read_replicators(const std::string& datacenter) {
    auto response = ctx_.client.expect<object_list>("GET", replication_path, {{"dc", datacenter}});
    if (!response)  // a secondary may accept this cluster's tokens only after the adoption
      return {.rows = {}, .unchecked = response.error().detail, .is_settled = !is_adopted_};
    auto& rows = response->value;
    for (const auto& row : rows) {
      if (datacenter == datacenter_ && text_at(row, "State") == "stopped" &&
          text_at(row, "Source") != datacenter_)
        rebuilt_sources_.insert(text_at(row, "Source"));
    }
    std::erase_if(rows, [&](const auto& row) {
      return text_at(row, "Source") != datacenter_ ||
             text_at(row, "FollowedClusterID") == cluster_id_;
    });
    if (!rows.empty() &&
        std::ranges::none_of(rows, [&](const auto& row) { return sees_this_cluster(row); }))
      return {.rows = {}, .unchecked = "they have not reached this cluster", .is_settled = false};
    for (auto& row : rows) {
      if (!sees_this_cluster(row))  // it has compared with another one
        row.erase("PendingRemovals");
    }
    const bool is_settled =
        std::ranges::all_of(rows, [&](const auto& row) { return has_compared(row); });
    return {.rows = std::move(rows), .is_settled = is_settled};
  }

  // Polls until `is_done` returns true, or for the timeout.
  template <class Check>
  void poll(std::string_view notice, Check is_done) const {
    const auto deadline = attention::clock::now() + options_.timeout;
    for (bool is_first = true; !is_done() && attention::clock::now() < deadline; is_first = false) {
      if (is_first)
        ctx_.err(notice);
      pause_for(accept_poll_interval);
    }
  }

  void await_replicators() {
    poll("Waiting for the replicators to compare with this cluster...\n", [&] {
      bool is_settled = true;
      for (auto& [name, found] : replicators_) {
        if (!found.is_settled)
          found = read_replicators(name);
        is_settled = is_settled && found.is_settled;
      }
      return is_settled;
    });
  }

  // Only for stopped replicators, so that a repeated command overwrites no later write.
  bool copy_back() {
    std::multimap<std::uint64_t, json_object> replicas;  // the most current is copied last
    for (const auto& [name, found] : replicators_) {
      if (!found.unchecked.empty()) {
        ctx_.err(fmt::format("Error checking the replicators in {}: {}\n", name, found.unchecked));
        return false;
      }
      for (const auto& row : found.rows) {
        if (is_copied_back(row))
          replicas.emplace(std::strtoull(number_at(row, "ReplicatedIndex").c_str(), nullptr, 0),
                           row);
      }
    }
    for (const auto& [index, row] : replicas) {
      const auto source = text_at(row, "Destination");
      if ((text_at(row, "Kind") == "kv" ? copy_keys(ctx_, source, text_at(row, "Prefix"))
                                        : copy_config_entries(ctx_, source)) != 0)
        return false;
    }
    has_copied_ = true;
    for (auto& [name, found] : replicators_)
      found.is_settled = found.rows.empty();
    await_replicators();
    return true;
  }

  // True if resuming loses something, or may.
  bool print_losses(const stopped_replicators& found) const {
    bool has_losses = false;
    for (const auto& row : found.rows) {
      const auto loss = loss_on_resume(row);
      const auto changes = changes_on_resume(row);
      ctx_.out(fmt::format(
          "Replication of {} to {}: {}\n{}", replicator_name(row), text_at(row, "Destination"),
          loss.empty() ? "resuming removes nothing" : loss, comparison_failure(row)));
      if (!changes.empty())
        ctx_.out("  This may undo later writes and revocations: " + changes + "\n");
      has_losses = has_losses || !loss.empty() || !changes.empty();
    }
    return has_losses;
  }

  int apply() {
    for (const auto& other : others_) {
      if (request_discard(ctx_, text_at(other, "ID"), false) != 0)
        return 1;
      for (const auto& name : strings_in(other, "UnreachableServers"))
        undone_.insert(fmt::format("server {} of cluster {} is unreachable, and keeps its data",
                                   name, text_at(other, "ID")));
    }
    if (others_.empty() && request_adoption(ctx_) != 0)  // a discard includes one
      return 1;
    is_adopted_ = true;
    for (auto& [name, found] : replicators_) {
      resume(std::exchange(found.rows, {}));
      found.is_settled = found.unchecked.empty();
    }
    await_replicators();
    for (const auto& [name, found] : replicators_) {
      if (print_losses(found) && !options_.force)
        undone_.insert("the replicators in " + name + " stay stopped without -force");
      else
        resume(found.rows);
    }
    if (!others_.empty())
      await_discarded_servers();
    return finish("Accepted this cluster of " + datacenter_ + "\n");
  }

  void resume(const object_list& rows) {
    std::set<std::string> destinations;
    for (const auto& row : rows)
      destinations.insert(text_at(row, "Destination"));
    for (const auto& name : destinations) {
      if (accept_source(ctx_.client, datacenter_, {{name, cluster_id_}}, ctx_) != 0)
        undone_.insert("replication to " + name + " stays stopped");
    }
  }

  void await_discarded_servers() {
    bool is_alone = false;
    poll("Waiting for the discarded servers to leave their cluster...\n", [&] {
      const auto preview = preview_discard(ctx_.client);
      is_alone = preview && preview->status == 200 && objects_in(preview->value, "Others").empty();
      return is_alone;
    });
    if (!is_alone)
      undone_.insert("another cluster may still be in the gossip pool");
  }

  int finish(const std::string& success) {
    for (const auto& name : rebuilt_sources_)
      ctx_.err(fmt::format(
          "Warning: replication from {0} stays stopped. To resume it, run this command in {0}\n",
          name));
    for (const auto& [name, found] : replicators_) {
      if (!found.unchecked.empty())
        undone_.insert(
            fmt::format("the replicators in {} were not checked: {}", name, found.unchecked));
    }
    if (!undone_.empty())
      return ctx_.fail(fmt::format(
          "Error: {}. Repeat the command once this is fixed:\n  {}",
          is_adopted_ ? "the cluster is only partly accepted" : "the list of losses is incomplete",
          fmt::join(undone_, "\n  ")));
    ctx_.out(success);
    return 0;
  }

  const command_context& ctx_;
  accept_options options_;
  std::string datacenter_;
  std::string cluster_id_;
  object_list others_;
  std::map<std::string, stopped_replicators> replicators_;  // by the datacenter that runs them
  std::set<std::string> rebuilt_sources_;                   // of this datacenter's replicators
  std::set<std::string> undone_;
  bool has_copied_ = false;
  bool is_adopted_ = false;
};

}  // namespace

int accept_cluster(command_context& ctx) {
  accept_options options;
  ctx.flags.add("dry-run", &options.dry_run, "List what would be lost, and change nothing.")
      .add("force", &options.force, "Accept the listed losses.")
      .add("copy-back", &options.copy_back,
           "First copy keys and config entries back from the stopped replicas. They replace those "
           "of the same name, and the most current replica wins.")
      .add("timeout", &options.timeout, "Time to wait at each step for replicators or servers.");
  if (const auto done = ctx.parse())
    return *done;
  const auto preview = preview_discard(ctx.client);
  if (!preview)
    return failed_request(ctx, "Error looking for other clusters", preview.error());
  if (preview->status != 200)
    return ctx.fail(
        "Error: the agent or its leader predates 0.14.0. Use `operator cluster adopt`, `operator "
        "cluster discard` and `operator replication resume`");
  const auto datacenters = ctx.client.expect<string_list>("GET", "/v1/catalog/datacenters");
  if (!datacenters)
    return failed_request(ctx, "Error listing the datacenters", datacenters.error());
  return cluster_acceptance(ctx, options, preview->value).run(datacenters->value);
}

}  // namespace troupe::gateway::cli
