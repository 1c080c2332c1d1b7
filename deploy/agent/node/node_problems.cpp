// Starts the agent's problem monitor.
#include <caf/send.hpp>

#include "actors/mesh/ca/enrollment_problems.hpp"
#include "actors/problems/monitor_actor.hpp"
#include "actors/runtime/outside.hpp"
#include "deploy/agent/node/host_conditions.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "deploy/agent/node/own_addresses.hpp"
#include "deploy/agent/node/replacement_marks_file.hpp"
#include "storage/data_dir/quorum_recovery.hpp"

namespace troupe::agent {

namespace {

std::vector<actors::problems::validity> validities_of(const auto& tls_contexts) {
  std::vector<actors::problems::validity> found;
  for (const auto& each : tls_contexts) {
    const auto context = each->load();
    if (const auto own = context ? context->certificate() : std::nullopt)
      found.push_back({std::chrono::seconds(own->not_before_unix_s),
                       std::chrono::seconds(own->not_after_unix_s)});
  }
  return found;
}

auto persisted_marks(actors::io_thread& home, const std::filesystem::path& data_dir,
                     const actors::leadership& server) {
  const auto file = std::make_shared<replacement_marks_file>(data_dir);
  auto marks =
      std::make_shared<actors::latest<messages::ReplacementMarks>>(file->load(server.history()));
  const auto save = [file, marks, &server] { file->save(server.history(), marks->load()); };
  const auto is_due = [file, marks, &server] {
    return file->is_due(server.history(), marks->load());
  };
  repeat_disk_work(home, {std::chrono::seconds{1}, save, is_due});
  return marks;
}

auto verdict_publisher(const cluster_view& view, const actors::leader_duties_actor& duties) {
  return [shared = view.consul_verdicts, duties](const messages::consul_verdicts& verdicts) {
    shared->store(std::make_shared<const messages::consul_verdicts>(verdicts));
    caf::anon_send(duties, messages::MemberEvent());
  };
}

}  // namespace

void agent_actors::start_problem_monitor() {
  const std::array tls{security.tls.https, security.tls.dns, security.tls.grpc,
                       security.tls.accepting, security.tls.dialling};
  const auto lost_voters = std::make_shared<std::atomic<bool>>(false);
  const auto examine = [tls, lost_voters, directory = data.directory->path(),
                        identity = data.directory->cluster_identity(), node = config.node_name,
                        addresses = address_watch(config),
                        state = config.server ? &data.storage.machine->state() : nullptr,
                        data_dir =
                            data.temporary ? std::filesystem::path() : data.directory->path(),
                        damaged = data.directory->damaged(), conditions = host.context.conditions,
                        held = std::make_shared<actors::held_conditions>()] {
    *lost_voters = storage::check_lost_voters(directory, identity);
    auto found = host_conditions(node, data_dir, damaged);
    std::ranges::move(actors::problems::certificate_conditions(
                          validities_of(tls), actors::problems::unix_time(actors::unix_now_ns())),
                      std::back_inserter(found));
    std::ranges::move(addresses.conditions(), std::back_inserter(found));
    if (state != nullptr)
      std::ranges::move(actors::join_token_conditions(*state, actors::unix_now_ns()),
                        std::back_inserter(found));
    *held = conditions->hold(std::move(found));
  };
  examine();
  auto& home = *host.threads.front();
  repeat_disk_work(home, {std::chrono::seconds{5}, examine});
  const auto server_features = [exclusion = members.exclusion,
                                checks = config.external_checks.enabled] {
    std::vector<std::string> names;
    if (exclusion->load()->enabled == true)
      names.emplace_back("exclude_unresponsive_nodes");
    if (checks)
      names.emplace_back("external_checks");
    return names;
  };
  const auto monitor = actors::problems::start(
      host.context,
      {.server_features = server_features,

       .bootstrap_wait = view.bootstrap_wait,
       .marks = config.server ? persisted_marks(home, data.directory->path(), view.leads) : nullptr,
       .datacenters = rpc.other_servers().expected_datacenters,
       .expected_voters = static_cast<std::uint32_t>(config.bootstrap_expect),
       .has_lost_voters = [lost_voters] { return lost_voters->load(); },
       .has_mesh = config.connect.enabled,
       .has_peering = server.peering_claim != nullptr,
       .consul_callers = config.server && config.serve_consul ? view.consul_callers : nullptr,
       .on_consul_verdicts = verdict_publisher(view, server.duties)});
  problem_monitor = caf::actor_cast<caf::actor>(monitor);
}

}  // namespace troupe::agent
