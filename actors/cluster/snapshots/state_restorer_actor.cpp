#include "actors/cluster/snapshots/state_restorer_actor.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "actors/cluster/snapshots/restore_source.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/cluster/feature_level.hpp"
#include "messages/command.pb.h"
#include "messages/error_reason.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/limits/storage.hpp"
#include "storage/archive/archive.hpp"
#include "storage/archive/commands.hpp"

namespace troupe::actors::snapshots {

using messages::errc;
namespace limits = messages::limits;

namespace {

constexpr std::chrono::milliseconds step_patience = std::chrono::seconds{60};
constexpr std::chrono::milliseconds pause_between_tries{250};

// Whether the same step may come through later.
bool may_pass(errc why) {
  switch (why) {
    case errc::bad_request:
    case errc::unauthorized:
    case errc::forbidden:
    case errc::not_found:
    case errc::conflict:
    case errc::too_large:
    case errc::unknown_request:
    case errc::no_path:
      return false;
    default:
      return true;
  }
}

class state_restorer_state : public actor_state<state_restorer_actor> {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr const char* name = "state_restorer";

  using actor_state::actor_state;

  state_restorer_actor::behavior_type start(state_restorer_settings settings) {
    settings_ = std::move(settings);
    return {
        // From the gateway.
        [this](const m::RestoreArchive& request) { return on_restore(request); },
    };
  }

 private:
  struct restore {
    std::string id;
    m::RequestContext context;
    std::unique_ptr<storage::archive_reader> file;
    caf::typed_response_promise<m::RestoreReport> promise;
    m::RestoreReport report;
    std::uint64_t pieces = 0;
    m::RestoreState step = {};  // under way
    time_point since = {};      // when it was sent first
    bool has_begun = false;     // some server may have heard of it
    bool may_be_done = false;   // the last step was sent, and nobody said what became of it
  };

  using answer = caf::typed_response_promise<m::RestoreReport>;

  // Another datacenter may not be there, or refuse it, which is told before what is wrong with the
  // file: it is asked to give up what it has not begun.
  caf::result<m::RestoreReport> on_restore(const m::RestoreArchive& request) {
    if (const auto sent = settings_.upload ? settings_.upload(request) : std::nullopt)
      return *sent ? caf::result<m::RestoreReport>(m::RestoreReport()) : to_caf(sent->error());
    auto promise = self_->make_response_promise<m::RestoreReport>();
    if (request.context().datacenter().empty()) {
      begin(request, promise);
      return promise;
    }
    self_->request(node_.router, caf::infinite, giving_up(node_.new_id(), request.context()))
        .then([this, request, promise](const m::CommandResult&) { begin(request, promise); },
              [promise](const caf::error& why) mutable { promise.deliver(why); });
    return promise;
  }

  void begin(const m::RestoreArchive& request, answer promise) {
    m::RestoreReport report;
    auto file = open(request, report);
    if (!file) {
      promise.deliver(to_caf(file.error()));
      return;
    }
    now_.emplace(
        restore{node_.new_id(), request.context(), *std::move(file), promise, std::move(report)});
    now_->context.clear_ticket();
    now_->context.set_patience_ms(step_patience.count());
    log::info("snapshots: restoring the snapshot of index {}", now_->file->facts().index());
    m::RestoreState first;
    first.mutable_begin();
    take_step(std::move(first));
  }

  m::result<std::unique_ptr<storage::archive_reader>> open(const m::RestoreArchive& request,
                                                           m::RestoreReport& report) const {
    if (now_)
      return m::failure{errc::unavailable, "this agent is restoring another snapshot: try again"};
    const auto& target = request.context().datacenter();
    auto source = open_restore_source(request.path(),
                                      {.scratch = settings_.data_dir,
                                       .unix_now_ns = node_.unix_now_ns(),
                                       .datacenter = target.empty() ? node_.datacenter : target,
                                       .force = request.force()});
    if (!source)
      return source.error();
    for (const auto& warning : source->warnings)
      report.add_warnings(warning);
    return std::move(source->file);
  }

  void take_step(m::RestoreState step) {
    step.set_id(now_->id);
    now_->step = std::move(step);
    now_->since = now();
    send();
  }

  void send() {
    m::Propose proposal;
    *proposal.mutable_context() = now_->context;
    proposal.mutable_context()->set_any_cluster(true);
    auto& command = *proposal.mutable_command();
    const auto level = storage::feature_level_of(now_->step);
    if (level > m::kv_history_feature_level)
      *command.mutable_level_10_restore() = now_->step;
    else if (level > m::feature_level_of_0_12_0)
      *command.mutable_level_9_restore() = now_->step;
    else if (level > m::compatible_feature_level)
      *command.mutable_newer_restore() = now_->step;
    else
      *command.mutable_restore() = now_->step;
    self_->request(node_.router, caf::infinite, std::move(proposal))
        .then(
            [this](const m::CommandResult& outcome) {
              if (outcome.error().empty())
                on_taken();
              else
                end(m::failure{errc::failed, outcome.error()});
            },
            [this](const caf::error& why) { on_failed(from_caf(why)); });
  }

  // Without a leader, or over a rate limit, from the beginning nothing is lost if it is told.
  void on_failed(const m::failure& why) {
    const bool is_late = now() - now_->since >= limits::snapshot_restore_patience;
    const bool is_refused = why.code == errc::no_leader || why.code == errc::too_many_requests ||
                            why.reason == m::error_reason::rate_limited;
    // The staged rows hold the space that other writes lack.
    const bool lacks_space = why.reason == m::error_reason::disk_full;
    if (!may_pass(why.code) || is_late || lacks_space || (!now_->has_begun && is_refused))
      return end(why);
    now_->has_begun = now_->has_begun || why.code != errc::no_leader;
    now_->may_be_done = now_->step.has_finish();
    self_->after(pause_between_tries, [this] { send(); });
  }

  void on_taken() {
    now_->has_begun = true;
    if (now_->step.has_finish()) {
      log::info("snapshots: restored the snapshot of index {}", now_->file->facts().index());
      return end({});
    }
    auto next = storage::next_restore_step(*now_->file, now_->pieces++, node_.unix_now_ns());
    if (!next)
      return end(next.error());
    take_step(*std::move(next));
  }

  void end(const m::result<void>& outcome) {
    auto over = *std::exchange(now_, std::nullopt);
    if (outcome) {
      over.promise.deliver(std::move(over.report));
      return;
    }
    auto why = outcome.error();
    if (why.reason == m::error_reason::disk_full)
      why.detail =
          "the servers' disks lack the room for this restore, which needs twice the current state "
          "plus twice the restored one: delete data, or add space";
    why.detail.insert(0, over.may_be_done ? "the outcome of the restore is unknown: " : "");
    log::warn("snapshots: restore failed: {}", why.detail);
    if (over.has_begun)
      abandon(over);
    over.promise.deliver(to_caf(why));
  }

  static m::Propose giving_up(const std::string& id, const m::RequestContext& by) {
    m::Propose proposal;
    *proposal.mutable_context() = by;
    auto& step = *proposal.mutable_command()->mutable_restore();
    step.set_id(id);
    step.mutable_abandon();
    return proposal;
  }

  // If nobody hears that, the servers forget what they have got after a while.
  void abandon(const restore& over) {
    self_->request(node_.router, caf::infinite, giving_up(over.id, over.context))
        .then([](const m::CommandResult&) {}, [](const caf::error&) {});
  }

  state_restorer_settings settings_;
  std::optional<restore> now_;
};

}  // namespace

state_restorer_actor start_restorer(const node_context& node, state_restorer_settings settings) {
  return node.own(spawn_state<state_restorer_state, caf::detached>(node, std::move(settings)));
}

}  // namespace troupe::actors::snapshots
