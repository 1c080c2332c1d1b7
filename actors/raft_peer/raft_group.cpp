#include "actors/raft_peer/raft_group.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/raft_peer/log_writer_actor.hpp"
#include "actors/raft_peer/raft_peer_actor.hpp"
#include "actors/raft_peer/snapshot_mover_actor.hpp"
#include "actors/raft_peer/state_machine_actor.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/error_reason.hpp"
#include "messages/limits/freshness.hpp"
#include "storage/data_dir/disk_reserve.hpp"
#include "storage/data_dir/remedy.hpp"

namespace troupe::actors::raft {

namespace {

// A state that is made anew applies again what this server has told of.
std::uint64_t told_before(const raft_storage& opened) {
  const auto& machine = *opened.machine;
  return (machine.report().rebuilt ? opened.log->view().last_index() : machine.applied().index)
      .value;
}

// A state was current when its last entry was written. That is by another server's wall clock, so
// it counts as outdated in any case.
std::chrono::milliseconds age_at_start(const raft_storage& opened) {
  constexpr std::chrono::milliseconds unknown = std::chrono::days{365};
  const auto& log = opened.log->view();
  const auto applied = opened.machine->applied().index;
  if (applied < log.first_index())
    return unknown;
  const auto last = log.entries(applied, 1, messages::limits::raft_bytes_per_message_max);
  const auto written_at_ms = last.empty() ? 0 : last.front().written_at_ms();
  const std::chrono::milliseconds age((unix_now_ns() / 1'000'000) - written_at_ms);
  return age.count() < 0 ? unknown : std::min(age + messages::limits::outdated_after, unknown);
}

// Applies what is known to be committed, and tells Raft where that leaves the state.
messages::result<void> recover_state(raft_settings& settings) {
  if (auto replayed = replay_committed(settings.storage); !replayed)
    return replayed;
  const auto& machine = *settings.storage.machine;
  const auto& log = settings.storage.log->view();
  auto& options = settings.options;
  options.applied_index = machine.applied().index;
  options.had_other_voters = settings.identity.has_other_voters;
  auto target = machine.planned_replay().target;
  // Agents accept any state of a new generation, and another survivor may have more.
  if (settings.identity.recovery_index > options.applied_index.value)
    target = storage::plan_replay({}, machine.applied(), log).target;
  options.replay_target = {target.index, target.term};
  if (machine.configuration_index().value > 0) {
    options.configuration = machine.configuration();
    options.configuration_index = machine.configuration_index();
  }
  return {};
}

// Listeners may open before the raft_peer first runs.
void publish_opened_state(const raft_settings& settings, leadership& shared,
                          time_point current_at) {
  auto& machine = *settings.storage.machine;
  const auto applied = machine.applied().index;
  shared.applied(applied.value);
  shared.set_shown_index(machine.shown_index());
  shared.cluster_id_is(machine.cluster_id() != 0 ? machine.cluster_id() : settings.identity.id);
  shared.set_generation(settings.identity.generation);
  shared.set_current_at(current_at);
  shared.set_complete(applied.value > 0 && applied >= settings.options.replay_target.index &&
                      !settings.options.served_newer_state &&
                      !settings.storage.log->hard_state().refilling());
  shared.set_facts(machine.facts());
  publish_kv_quotas(machine, shared.space());
  machine.observe_policy([&shared](std::uint64_t index) { shared.set_policy_index(index); });
}

std::optional<space_keeper::dependencies> volume_of(const raft_settings& settings,
                                                    state_space& space) {
  if (settings.data_dir.empty())
    return std::nullopt;
  return space_keeper::dependencies{.directory = settings.data_dir,
                                    .machine = settings.storage.machine,
                                    .log = settings.storage.log->reader(),
                                    .space = &space};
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

messages::result<void> replay_committed(const raft_storage& opened) {
  auto& machine = *opened.machine;
  const auto& log = opened.log->view();
  const auto replay = [&] { return machine.replay(log, machine.planned_replay().committed); };
  auto replayed = replay();
  // These entries may have used the reserve before. Beyond it, an error is better than a hang.
  for (auto& reserve = storage::process_disk_reserve();
       !replayed && replayed.error().reason == messages::error_reason::disk_full &&
       reserve.held() > 0 && reserve.make_room();)
    replayed = replay();
  if (!replayed)
    return with_detail(replayed.error(), "failed to apply the Raft log: " +
                                             storage::remedy_while_running(replayed.error()));
  return {};
}

messages::result<raft_group> start(const node_context& node, raft_settings settings) {
  if (auto valid = settings.options.validate(); !valid)
    return valid.error();
  if (auto recovered = recover_state(settings); !recovered)
    return recovered.error();
  const auto current_at = elapsed_clock::now() - age_at_start(settings.storage);
  publish_opened_state(settings, *node.leads, current_at);
  raft_group group;
  auto& threads = *settings.threads;
  group.log_writer =
      spawn_state_on<log_writer_state>(threads, node, settings.storage.log, settings.rules);
  const auto awaited = std::make_shared<awaited_results>();
  const auto checks = std::make_shared<state_checks>();
  checks->server_id = settings.options.self.value;
  checks->process = node.random_seed();
  checks->refetch = std::move(settings.refetch);
  checks->committed_cluster_id = settings.storage.machine->cluster_id();
  const state_machine_settings machine_settings{
      .machine = settings.storage.machine,
      .log_writer = group.log_writer,
      .rules = settings.rules,
      .awaited = awaited,
      .access_changed = settings.access_changed,
      .lines = timeline_lines(told_before(settings.storage)),
      .checks = checks,
      .volume = volume_of(settings, node.leads->space())};
  const auto machine_actor = spawn_state_on<state_machine_state>(threads, node, machine_settings);
  group.state_machine = machine_actor;
  raft_peer_settings peer{
      .options = std::move(settings.options),
      .log = settings.storage.log->reader(),
      .machine = settings.storage.machine,
      .log_writer = group.log_writer,
      .state_machine = machine_actor,
      .awaited = awaited,
      .snapshot_mover = spawn_state<snapshot_mover_state, caf::detached>(
          node, settings.storage.machine,
          [machine_actor] { caf::anon_send(machine_actor, m::TakeSnapshot{}); }),
      .send_to_server = std::move(settings.send_to_server),
      .identity = settings.identity,
      .save_identity = std::move(settings.save_identity),
      .checks = checks,
      .current_at = current_at,
      .completeness_changed = settings.access_changed,
  };
  group.peer = spawn_state_on<raft_peer_state>(threads, node, std::move(peer));
  node.own(group.state_machine);
  node.own(group.log_writer);
  node.own(group.peer);
  return group;
}

}  // namespace troupe::actors::raft
