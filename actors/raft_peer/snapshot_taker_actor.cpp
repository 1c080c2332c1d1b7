#include "actors/raft_peer/snapshot_taker_actor.hpp"

#include <algorithm>
#include <utility>

#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/system/failed_sync.hpp"
#include "actors/telemetry/log.hpp"

namespace troupe::actors::raft {

namespace {

template <class Report>
caf::result<Report> after_cut(actor_of<snapshot_taker_actor>* self,
                              const log_writer_actor& log_writer, std::uint64_t index,
                              bool no_trailing, const Report& report) {
  m::CompactLog cut;
  cut.set_index(index);
  cut.set_no_trailing(no_trailing);
  auto promise = self->make_response_promise<Report>();
  self->request(log_writer, caf::infinite, std::move(cut))
      .then([promise, report]() mutable { promise.deliver(report); },
            [promise](const caf::error& why) mutable { promise.deliver(why); });
  return promise;
}

m::SpaceReclaimed reclaim(const storage::state_machine& machine, const m::ReclaimSpace& request) {
  if (request.removes_snapshots())
    machine.snapshots().remove_before({request.snapshot_index()}, request.ends_transfers());
  m::SpaceReclaimed report;
  if (!request.releases_pages())
    return report;
  if (const auto next = machine.release_free_pages(request.first_page()))
    report.set_next_page(*next);
  else
    log::debug("storage: the state file keeps its size until a restart: {}", next.error().detail);
  return report;
}

struct snapshot_taker : actor_state<snapshot_taker_actor> {
  static constexpr const char* name = "snapshot_taker";
  using actor_state::actor_state;

  snapshot_taker_actor::behavior_type start(const std::shared_ptr<storage::state_machine>& machine,
                                            const log_writer_actor& log_writer) {
    auto* const self = self_;
    // A state machine that waits for space has not seen the last response.
    const auto newest = std::make_shared<std::uint64_t>(0);
    return {
        [=](const m::TakeSnapshot& request) -> caf::result<m::SnapshotTaken> {
          const auto taken = exit_if_sync_failed(machine->take_snapshot());
          if (!taken)
            return to_caf(taken.error());
          *newest = taken->position.index.value;
          m::SnapshotTaken report;
          report.set_index(taken->position.index.value);
          report.set_term(taken->position.term.value);
          report.set_size_bytes(taken->bytes);
          return after_cut(self, log_writer, report.index(), request.no_trailing(), report);
        },
        [=](m::ReclaimSpace& request) {
          request.set_snapshot_index(std::max(request.snapshot_index(), *newest));
          return after_cut(self, log_writer, request.snapshot_index(), false,
                           reclaim(*machine, request));
        },
    };
  }
};

}  // namespace

snapshot_taker_actor spawn_snapshot_taker(const node_context& node,
                                          const std::shared_ptr<storage::state_machine>& machine,
                                          const log_writer_actor& log_writer) {
  return spawn_state<snapshot_taker, caf::detached>(node, machine, log_writer);
}

}  // namespace troupe::actors::raft
