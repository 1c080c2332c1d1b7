#include "actors/raft_peer/space_keeper.hpp"

#include <algorithm>
#include <utility>

#include "actors/system/nameless_file.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/text/byte_size.hpp"
#include "storage/data_dir/disk_reserve.hpp"

namespace troupe::actors::raft {

using namespace std::chrono_literals;

namespace {

constexpr auto shortage_confirmed_after = 100ms;
constexpr std::int64_t measurement_bytes_min = std::int64_t{16} << 10U;
// A small entry can take several times its size in the state's pages and indexes.
constexpr std::int64_t measurements_per_margin = 16;

std::int64_t as_signed(std::uint64_t bytes) {
  return static_cast<std::int64_t>(std::min<std::uint64_t>(bytes, INT64_MAX / 4));
}

void log_shortage(const disk_usage& used) {
  const auto text = [](std::int64_t bytes) {
    return messages::byte_size_text(static_cast<std::uint64_t>(bytes));
  };
  log::warn(
      "storage: no room is left for the next snapshot, and nothing more can be reclaimed: "
      "free=\"{}\" state=\"{}\" state_file=\"{}\" snapshots=\"{}\" log=\"{}\"",
      text(used.available), text(used.live()), text(used.state_file),
      text(used.snapshot + used.older_snapshots + used.pinned_snapshots + used.partial_snapshots),
      text(used.log_files));
}

}  // namespace

space_keeper::space_keeper(dependencies with, metrics_registry& metrics)
    : with_(std::move(with)),
      state_gauge_(&metrics.gauge({"storage.state_bytes"}, "The size of the state, in bytes.")),
      limit_gauge_(&metrics.gauge({"storage.state_limit_bytes"},
                                  "The size at which the state stops growing, in bytes.")),
      snapshot_(with_.machine->report().intact_snapshot) {}

bool space_keeper::on_applied(std::size_t bytes) {
  until_measurement_ -= as_signed(bytes);
  return until_measurement_ <= 0;
}

std::optional<disk_usage> space_keeper::read_usage() const {
  auto& reserve = storage::process_disk_reserve();
  reserve.refresh();
  const auto state = with_.machine->footprint();
  const auto snapshots = with_.machine->snapshots().bytes_beside(snapshot_);
  const auto log_files = with_.log.file_bytes();
  const auto volume = storage::measure_volume(with_.directory);
  if (!state || !volume)
    return std::nullopt;
  const auto unapplied = as_signed(with_.log.bytes_after(with_.machine->applied().index));
  const auto uncovered = as_signed(with_.log.bytes_after(snapshot_));
  return disk_usage{
      .available = as_signed(volume->available),
      .reserve = as_signed(volume->reserve),
      .reserve_held = as_signed(reserve.held()),
      .state = as_signed(state->tables),
      .staged = as_signed(state->staged),
      .state_file = as_signed(state->file),
      .snapshot = as_signed(snapshots.own),
      .older_snapshots = as_signed(snapshots.older),
      .pinned_snapshots = as_signed(snapshots.pinned),
      .partial_snapshots = as_signed(snapshots.partial + nameless_bytes_beside(with_.directory)),
      .log_files = as_signed(log_files),
      .log_covered = as_signed(with_.log.bytes_after({})) - uncovered,
      .log_applied = uncovered - unapplied,
      .log_unapplied = unapplied};
}

// Without a measurement, the last limits stay in force.
void space_keeper::measure() {
  auto& space = *with_.space;
  until_measurement_ = measurement_bytes_min;
  used_ = read_usage();
  if (!used_) {
    if (const auto state = with_.machine->footprint())
      space.state_bytes = state->tables;
    return;
  }
  budget_ = budget_for(*used_);
  space.state_bytes = used_->state;
  space.volume_limit = budget_.state_limit;
  space.in_flight_bytes = budget_.in_flight;
  space.segment_bytes = budget_.segment;
  space.trailing_bytes = budget_.trailing;
  space.recovery_bytes = budget_.recovery;
  space.credit = budget_.headroom;
  if (budget_.headroom >= 0) {
    space.lacks_space = false;
    short_since_.reset();
  }
  const auto limit = as_signed(space.limit());
  const auto margin = std::min({budget_.headroom, limit - used_->state, 4 * budget_.unit});
  until_measurement_ = std::max(margin / measurements_per_margin, measurement_bytes_min);
  state_gauge_->set(static_cast<double>(used_->state));
  limit_gauge_->set(static_cast<double>(limit));
}

messages::ReclaimSpace space_keeper::reclaim_request() const {
  messages::ReclaimSpace request;
  request.set_snapshot_index(snapshot_.value);
  request.set_first_page(next_page_);
  request.set_releases_pages(next_page_ != 0);
  return request;
}

messages::ReclaimSpace space_keeper::reclaim_all() const {
  messages::ReclaimSpace request;
  request.set_snapshot_index(snapshot_.value);
  request.set_removes_snapshots(true);
  request.set_ends_transfers(true);
  request.set_releases_pages(true);
  return request;
}

space_keeper::job space_keeper::next_job(std::int64_t wanted, time_point now) {
  if (!used_)
    return {};
  auto request = reclaim_request();
  if (request.releases_pages())
    return request;
  const auto plan = plan_reclaim(*used_, budget_, wanted);
  const bool reclaims =
      plan.has_cheap_step() &&
      (now >= reclaims_from_ || used_->surplus() > futile_surplus_ + (budget_.unit / 8));
  if (!reclaims && plan.takes_snapshot && now >= snapshots_from_)
    return messages::TakeSnapshot();
  if (reclaims || (plan.ends_transfers && now >= transfers_end_from_)) {
    transfers_end_from_ = reclaims ? transfers_end_from_ : now + 1s;
    request.set_removes_snapshots(plan.removes_snapshots || !reclaims);
    request.set_ends_transfers(!reclaims);
    request.set_releases_pages(plan.releases_pages);
    surplus_before_ = used_->surplus();
    reclaim_began_ = now;
    return request;
  }
  if (budget_.headroom + used_->log_unapplied >= 0)
    short_since_.reset();
  else if (!short_since_)
    short_since_ = now;
  const bool lacks_space = short_since_ && now - *short_since_ >= shortage_confirmed_after;
  if (!with_.space->lacks_space.exchange(lacks_space) && lacks_space)
    log_shortage(*used_);
  return {};
}

// It may have freed little: a reader may hold the pages, or a follower need the log, or the file
// system have no holes.
void space_keeper::on_reclaimed(const messages::SpaceReclaimed& report, time_point now) {
  next_page_ = report.next_page();
  const auto after = next_page_ == 0 ? read_usage() : std::nullopt;
  if (!after || surplus_before_ - after->surplus() >= budget_.unit / 16)
    return;
  futile_surplus_ = after->surplus();
  reclaims_from_ =
      now + std::clamp<std::chrono::nanoseconds>(100 * (now - reclaim_began_), 1s, 20s);
}

void space_keeper::on_snapshot(messages::log_index index) {
  snapshot_ = std::max(snapshot_, index);
  reclaims_from_ = {};
}

void space_keeper::on_snapshot_failed(time_point now) {
  snapshots_from_ = now + 10s;
}

}  // namespace troupe::actors::raft
