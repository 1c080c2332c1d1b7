#include "actors/raft_peer/snapshot_mover_actor.hpp"

#include <cerrno>
#include <cstring>
#include <system_error>
#include <utility>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <fcntl.h>
#include <unistd.h>

#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/limits/raft.hpp"

namespace troupe::actors::raft {

using messages::errc;
using messages::failure;

namespace {

// A transfer that has ended or was abandoned holds disk space until then.
constexpr auto unused_max = std::chrono::seconds{20};

failure disk_failure(const std::filesystem::path& path) {
  return {errc::io, "the snapshot " + path.string() + ": " + std::strerror(errno)};
}

}  // namespace

void snapshot_mover_state::closes_file::operator()(const int* file) const {
  ::close(*file);
  delete file;
}

snapshot_mover_actor::behavior_type snapshot_mover_state::start(
    std::shared_ptr<storage::state_machine> machine, std::function<void()> take_snapshot) {
  machine_ = std::move(machine);
  take_snapshot_ = std::move(take_snapshot);
  return {
      // From the raft_peer.
      [this](const m::ReadSnapshotPiece& request) { return on_read(request); },
      [this](const m::StoreSnapshotPiece& request) { return on_store(request); },
  };
}

messages::result<snapshot_mover_state::sending*> snapshot_mover_state::open_newest(
    const std::string& server) {
  const auto all = machine_->snapshots().list();
  if (all.empty())
    return failure{errc::unavailable, "there is no snapshot"};
  if (auto sound = verify_before_sending(all.front()); !sound)
    return sound.error();
  const int opened = ::open(all.front().path.c_str(), O_RDONLY | O_CLOEXEC);
  if (opened < 0)
    return disk_failure(all.front().path);
  storage::pin_snapshot(opened);
  auto& chosen = sending_[server];
  chosen.opened.reset(new int{opened});
  chosen.snapshot = all.front();
  return &chosen;
}

// The receiver would refuse a damaged file, and be sent the same one for ever.
messages::result<void> snapshot_mover_state::verify_before_sending(
    const storage::snapshot_file& snapshot) {
  constexpr auto trusted_for = std::chrono::seconds{10};  // a first piece is often sent twice
  if (verified_ == snapshot.path && self_->now() - verified_at_ < trusted_for)
    return {};
  auto sound = storage::verify_snapshot(snapshot.path);
  if (sound) {
    verified_ = snapshot.path;
    verified_at_ = self_->now();
  } else if (sound.error().code == errc::corrupt) {
    log::warn("raft: snapshot failed verification, taking a new one: {}", sound.error().detail);
    machine_->snapshots().set_aside(snapshot);
    take_snapshot_();
  }
  return sound;
}

void snapshot_mover_state::close_unused() {
  const auto now = self_->now();
  std::erase_if(sending_, [&](const auto& one) { return now - one.second.used > unused_max; });
  if (receiving_ && now - received_at_ > unused_max)
    drop_received();
  if (receiving_ || !sending_.empty())
    arm_timer();
}

void snapshot_mover_state::arm_timer() {
  sweep_.fire_within(unused_max / 4);
}

void snapshot_mover_state::drop_received() {
  receiving_.reset();
  std::error_code ignored;  // the next transfer overwrites it
  std::filesystem::remove(machine_->snapshots().receiving_path(), ignored);
}

// Behind the start without a file, this server having been started anew: the piece is of the newest
// snapshot, and the receiver, if it is at another one, asks for the start.
caf::result<m::SnapshotPiece> snapshot_mover_state::on_read(const m::ReadSnapshotPiece& request) {
  arm_timer();
  const auto found = sending_.find(request.server());
  auto* from = found == sending_.end() ? nullptr : &found->second;
  if (!from || request.offset() == 0) {
    auto opened = open_newest(request.server());
    if (!opened)
      return to_caf(opened.error());
    from = *opened;
  }
  from->used = self_->now();
  m::SnapshotPiece piece;
  piece.set_index(from->snapshot.position.index.value);
  piece.set_term(from->snapshot.position.term.value);
  auto& data = *piece.mutable_data();
  data.resize(messages::limits::raft_snapshot_piece_bytes_max);
  const auto count =
      ::pread(*from->opened, data.data(), data.size(), static_cast<off_t>(request.offset()));
  if (count < 0)
    return to_caf(disk_failure(from->snapshot.path));
  if (count == 0 && request.offset() < from->snapshot.bytes) {
    sending_.erase(request.server());
    return to_caf({errc::unavailable, "the snapshot was removed for lack of disk space"});
  }
  data.resize(static_cast<std::size_t>(count));
  // Past the end, the offset is of an earlier and larger snapshot, so the receiver starts over.
  piece.set_done(count > 0 && request.offset() + data.size() >= from->snapshot.bytes);
  return piece;
}

caf::result<m::SnapshotPieceStored> snapshot_mover_state::on_store(
    const m::StoreSnapshotPiece& request) {
  const auto path = machine_->snapshots().receiving_path();
  if (request.offset() == 0) {
    const int opened = ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (opened < 0)
      return to_caf(disk_failure(path));
    receiving_.reset(new int{opened});
  }
  if (!receiving_)
    return to_caf({errc::unavailable, "a snapshot transfer must start at offset 0"});
  const auto& data = request.data();
  const auto written =
      ::pwrite(*receiving_, data.data(), data.size(), static_cast<off_t>(request.offset()));
  if (written != static_cast<ssize_t>(data.size())) {
    if (written >= 0)
      errno = ENOSPC;
    const auto why = disk_failure(path);
    drop_received();
    return to_caf(why);
  }
  received_at_ = self_->now();
  if (request.is_last())
    receiving_.reset();
  else
    arm_timer();
  m::SnapshotPieceStored stored;
  stored.set_next_offset(request.offset() + data.size());
  return stored;
}

}  // namespace troupe::actors::raft
