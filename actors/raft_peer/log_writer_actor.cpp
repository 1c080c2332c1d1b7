#include "actors/raft_peer/log_writer_actor.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/runtime/fatal.hpp"
#include "storage/data_dir/remedy.hpp"

namespace troupe::actors::raft {

log_writer_actor::behavior_type log_writer_state::start(
    std::shared_ptr<storage::raft_log> log, std::shared_ptr<const current_snapshot_rules> rules) {
  log_ = std::move(log);
  rules_ = std::move(rules);
  return {
      // From the raft_peer.
      [this](m::AppendToLog& write) { return on_append(write); },
      // From the state_machine.
      [this](const m::CompactLog& request) { on_compact(request); },
      [this](const m::ResetLog& request) { return on_reset(request); },
  };
}

m::LogPersisted log_writer_state::on_append(m::AppendToLog& write) {
  needed_from_ = write.needed_from();
  if (const auto bytes = node_.leads->space().segment_bytes.load(); bytes != 0)
    log_->set_segment_bytes(bytes);
  for (auto& entry : *write.mutable_entries())
    entries_.push_back(std::move(entry));
  std::optional<m::HardState> hard_state;
  if (write.has_hard_state())
    hard_state = std::move(*write.mutable_hard_state());
  if (!entries_.empty() || hard_state) {
    if (auto done = log_->append(entries_, hard_state); !done)
      fatal("failed to write the Raft log: " + storage::remedy_while_running(done.error()));
  }
  entries_.clear();  // applying them reuses the memory while it is still in the CPU cache
  m::LogPersisted report;
  const auto last = log_->view().last_index();
  report.set_index(last.value);
  report.set_term(log_->view().term_at(last).value_or(messages::term{}).value);
  return report;
}

void log_writer_state::on_compact(const m::CompactLog& request) {
  const messages::log_index covered{request.index()};
  auto entries = request.no_trailing() ? 0 : rules_->load()->trailing_entries;
  auto bytes = node_.leads->space().trailing_bytes.load();
  if (!request.no_trailing() && needed_from_ != 0 && needed_from_ <= covered.value) {
    const auto& log = log_->view();
    const auto needed = log.bytes_after({needed_from_ - 1}) - log.bytes_after(covered);
    entries = std::max(entries, covered.value + 1 - needed_from_);
    bytes = std::max(bytes, std::min(needed, node_.leads->space().recovery_bytes.load()));
  }
  if (auto done = log_->compact(covered, entries, bytes); !done)
    fatal("failed to truncate the Raft log: " + storage::remedy_while_running(done.error()));
}

m::LogReset log_writer_state::on_reset(const m::ResetLog& request) {
  if (auto done = log_->reset_to({{request.index()}, {request.term()}}); !done)
    fatal("failed to reset the Raft log to a snapshot: " +
          storage::remedy_while_running(done.error()));
  return {};
}

}  // namespace troupe::actors::raft
