#include "actors/raft_peer/state_checks.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <caf/actor_system.hpp>

#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"
#include "storage/cluster/state_hash.hpp"

namespace troupe::actors::raft {

namespace {

// The transaction ends before the machine that it reads.
struct frozen_state {
  std::shared_ptr<storage::state_machine> machine;
  storage::read_transaction moment;
  std::uint64_t index = 0;
};

void hash_and_report(const frozen_state& state, state_checks& checks, metrics_registry& metrics) {
  const auto began = steady_now();
  if (const auto digest = storage::hash_state(state.moment, checks.is_cancelled)) {
    const auto took = steady_now() - began;
    auto report = std::make_shared<messages::StateHash>();
    report->set_index(state.index);
    report->set_digest(*digest);
    report->set_duration_ms(static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(took).count()));
    checks.hash.store(std::move(report));
    metrics.sample({"raft.state_check.hash"}, "Time to hash the state, in milliseconds.").add(took);
  }
  checks.is_hashing = false;
}

}  // namespace

bool state_checks::must_refetch(const messages::StateVerdict& verdict) const {
  return !verdict.no_majority() && std::ranges::any_of(verdict.diverged(), [this](const auto& one) {
    return one.id() == server_id && one.process() == process;
  });
}

void start_hashing(const node_context& node, const std::shared_ptr<state_checks>& checks,
                   const std::shared_ptr<storage::state_machine>& machine) {
  if (checks->is_hashing)
    return;
  auto moment = storage::read_transaction::open(machine->state());
  if (!moment) {
    log::warn("raft: failed to hash the state: {}", moment.error().detail);
    return;
  }
  checks->is_hashing = true;
  auto state = std::make_shared<frozen_state>(
      frozen_state{machine, std::move(*moment), machine->applied().index.value});
  spawn_task<caf::detached>(node,
                            [checks, state = std::move(state)](actor_of<caf::actor>* self) mutable {
                              // An open transaction keeps pages from being reused, however long CAF
                              // holds this function.
                              const auto held = std::move(state);
                              hash_and_report(*held, *checks, *self->own_node().metrics);
                            });
}

}  // namespace troupe::actors::raft
