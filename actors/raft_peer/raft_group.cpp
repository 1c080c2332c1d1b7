#include "actors/raft_peer/raft_group.hpp"

#include <utility>

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/raft_peer/log_writer_actor.hpp"
#include "actors/raft_peer/raft_peer_actor.hpp"
#include "actors/raft_peer/snapshot_mover_actor.hpp"
#include "actors/raft_peer/state_machine_actor.hpp"
#include "actors/runtime/pooled_actor.hpp"

namespace troupe::actors::raft {

namespace {

// A state that is made anew applies again what this server has told of.
std::uint64_t told_before(const raft_storage& opened) {
  const auto& machine = *opened.machine;
  return (machine.report().rebuilt ? opened.log->view().last_index() : machine.applied().index)
      .value;
}

}  // namespace

messages::result<raft_storage> open_raft_storage(const storage::data_directory& directory,
                                                 const storage::state_machine_options& options) {
  auto log = storage::raft_log::open(directory);
  if (!log)
    return log.error();
  auto machine = storage::state_machine::open(directory, (*log)->view(), options);
  if (!machine)
    return machine.error();
  return raft_storage{std::move(*log), std::move(*machine)};
}

messages::result<raft_group> spawn_raft_group(caf::actor_system& system, raft_group_needs needs) {
  if (auto valid = needs.options.validate(); !valid)
    return valid.error();
  const auto& machine = *needs.storage.machine;
  needs.options.applied_index = machine.applied().index;
  if (machine.configuration_index().value > 0) {
    needs.options.configuration = machine.configuration();
    needs.options.configuration_index = machine.configuration_index();
  }
  raft_group group;
  auto& threads = *needs.threads;
  group.log_writer = spawn_on<log_writer_actor, log_writer_state>(
      system, threads, [log = needs.storage.log, rules = needs.rules](auto* self) {
        return log_writer(self, log, rules);
      });
  const auto awaited = std::make_shared<awaited_results>();
  const auto checks = std::make_shared<state_checks>();
  checks->server_id = needs.options.self.value;
  checks->process = needs.random_seed;
  checks->refetch = std::move(needs.refetch);
  checks->committed_cluster_id = machine.cluster_id();
  const auto replay_target = machine.replay_target();
  const state_machine_needs machine_needs{.machine = needs.storage.machine,
                                          .log_writer = group.log_writer,
                                          .rules = needs.rules,
                                          .awaited = awaited,
                                          .shared = needs.shared,
                                          .watchers = needs.watchers,
                                          .catalog_followers = needs.catalog_followers,
                                          .access_changed = needs.access_changed,
                                          .lines = timeline_lines(told_before(needs.storage)),
                                          .checks = checks};
  const auto machine_actor = spawn_on<installing_state_machine_actor, state_machine_state>(
      system, threads, [machine_needs](auto* self) { return state_machine(self, machine_needs); });
  group.state_machine = machine_actor;
  auto peer_needs = std::make_shared<raft_peer_needs>(raft_peer_needs{
      .options = std::move(needs.options),
      .log = needs.storage.log->reader(),
      .random_seed = needs.random_seed,
      .log_writer = group.log_writer,
      .state_machine = machine_actor,
      .awaited = awaited,
      .snapshot_mover = system.spawn<caf::detached>(
          snapshot_mover, needs.storage.machine, std::function<void()>([machine_actor] {
            caf::anon_send(machine_actor, m::TakeSnapshot{});
          })),
      .shared = needs.shared,
      .send_to_server = std::move(needs.send_to_server),
      .find_server = std::move(needs.find_server),
      .hold_timeout = needs.hold_timeout,
      .identity = needs.identity,
      .save_identity = std::move(needs.save_identity),
      .checks = checks,
      .replay_target = replay_target,
  });
  group.peer = spawn_on<raft_servers_actor, raft_peer_state>(
      system, threads,
      [peer_needs = std::move(peer_needs)](auto* self) { return raft_peer(self, peer_needs); });
  return group;
}

}  // namespace troupe::actors::raft
