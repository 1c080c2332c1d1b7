// Connects a node to its seen_state, and starts the monitor that acts on it.
#include <algorithm>
#include <memory>
#include <string>

#include "actors/cluster/monitor/cluster_monitor_actor.hpp"
#include "actors/rpc/transport/peer_link_actor.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/runtime/side_threads.hpp"
#include "actors/runtime/timer_queue.hpp"
#include "deploy/agent/node/copy_check.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "deploy/agent/node/seen_state_files.hpp"

namespace troupe::agent {

namespace {

actors::history::settings history_settings_of(const agent_config& config) {
  actors::history::settings own{.acls_enabled = config.acl.enabled,
                                .acls_deny = config.acl.default_policy != "allow"};
  if (config.source.has_disposable_data() || config.dev)
    own.disposable_data = config.disposable_data;
  if (!config.default_intention_policy.empty())
    own.intentions_allow = config.default_intention_policy == "allow";
  // A rebuilt secondary has only the primary's intentions, and denies until it has replicated them.
  // The rule for ACLs already refuses an older copy.
  if (config.primary_datacenter != config.datacenter && own.acls_enabled && own.acls_deny)
    own.uses_intentions = config.default_intention_policy == "allow";
  return own;
}

}  // namespace

void repeat_disk_work(actors::io_thread& home, const periodic_disk_work& job) {
  const auto now = actors::steady_now();
  home.post_after(actors::aligned_tick(now, job.period) - now, [&home, job] {
    if (job.is_due())
      actors::run_disk_work(job.work, [&home, job] { repeat_disk_work(home, job); });
    else
      repeat_disk_work(home, job);
  });
}

void rpc_actors::track_seen_state(actors::link::link_options& options) {
  auto& seen = *view.seen;
  options.seen = &seen;
  options.server = config.server ? &view.leads : nullptr;
  options.nodes = view.nodes;
  const auto elections = 20 * config.election_timeout();
  seen.reset(config.datacenter, options.server,
             std::max(actors::history::default_election_wait,
                      std::chrono::ceil<std::chrono::milliseconds>(elections)),
             history_settings_of(config));
  const auto files =
      std::make_shared<seen_state_files>(data.directory->path(), config.datacenter, data.id);
  files->load(seen);
  if (config.server)
    seen.with_core(config.datacenter, [&](auto& core) { core.set_last_write(data.last_write_ms); });
  seen_state_guard = {nullptr, [files, &seen, server = options.server](void*) {
                        if (server != nullptr)  // its log says when its cluster was last live
                          files->save_marker(*server);
                        else
                          files->save(seen, true);
                        seen.reset({}, nullptr);
                      }};
  const auto save = [files, &seen, server = options.server] {
    files->save(seen, false);
    if (server != nullptr)
      files->save_marker(*server);
  };
  const auto is_due = [files, &seen, server = options.server] {
    return files->is_due(seen, server);
  };
  repeat_disk_work(*host.threads.front(), {std::chrono::seconds{1}, save, is_due});
}

void agent_actors::start_cluster_monitor(std::function<void()> give_up) {
  actors::cluster_monitor::monitor_settings given;
  given.servers = view.servers;
  if (config.server) {
    given.leader_duties = caf::actor_cast<caf::actor>(server.duties);
    given.nodes = view.nodes;
    if (data.copies)
      given.on_survey = [&home = *host.threads.front(), check = data.copies,
                         identity = members.gossip->identity()](const auto& survey) {
        home.post([=, &home] { check->on_survey(home.context(), survey, identity().status); });
      };
    given.join = [this](messages::history_id successor, const std::string& reason) {
      data.refetch(reason, successor);
    };
    if (config.bootstrap && (data.is_new_server || config.source.has_bootstrap_snapshot()))
      given.give_up = std::move(give_up);
  }
  cluster_monitor =
      caf::actor_cast<caf::actor>(actors::cluster_monitor::start(host.context, std::move(given)));
}

}  // namespace troupe::agent
