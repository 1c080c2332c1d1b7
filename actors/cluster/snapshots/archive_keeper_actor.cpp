#include "actors/cluster/snapshots/archive_keeper_actor.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <map>
#include <utility>

#include <unistd.h>

#include "actors/cluster/requests.hpp"
#include "actors/cluster_view/leadership.hpp"
#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/system/nameless_file.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/storage.hpp"
#include "storage/archive/archive.hpp"
#include "storage/state_machine.hpp"

namespace troupe::actors::snapshots {

using messages::errc;
namespace limits = messages::limits;

namespace {

// Writes files one after the other, beside the keeper's own work.
using archive_maker_actor =
    caf::typed_actor<caf::replies_to<m::MakeArchive>::with<m::ArchiveFacts>>;

class archive_maker : public actor_state<archive_maker_actor> {
 public:
  static constexpr const char* name = "archive_maker";
  using actor_state::actor_state;

  archive_maker_actor::behavior_type start() {
    return {[this](const m::MakeArchive& request) { return on_make(request.file()); }};
  }

 private:
  caf::result<m::ArchiveFacts> on_make(int file) const {
    const auto state = storage::read_transaction::open(*node_.state);
    if (!state)
      return to_caf(state.error());
    auto made = storage::write_archive(
        *state, file, node_.unix_now_ns(), [file] { return check_space(file); }, node_.datacenter);
    if (!made)
      return to_caf(made.error());
    return *std::move(made);
  }
};

class archive_keeper_state : public actor_state<archive_keeper_actor> {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  static constexpr const char* name = "archive_keeper";

  using actor_state::actor_state;

  archive_keeper_actor::behavior_type start(std::filesystem::path folder) {
    folder_ = std::move(folder);
    maker_ = spawn_state<archive_maker, caf::detached>(node_);
    self_->link_to(maker_);
    return {
        // From a router.
        [this](const m::ReadArchive& request) { return on_read(request); },
    };
  }

 private:
  struct archive {
    nameless_file file;
    m::QueryMeta meta;
    time_point used;
    bool is_whole = false;
  };
  using promise = caf::typed_response_promise<m::ArchivePiece>;

  caf::result<m::ArchivePiece> on_read(const m::ReadArchive& request) {
    if (!request.archive().empty()) {
      auto piece = read_piece(request.archive(), request.offset());
      return piece ? caf::result<m::ArchivePiece>(*std::move(piece)) : to_caf(piece.error());
    }
    if (archives_.size() >= limits::snapshots_under_way_max) {
      messages::limit_reached<"snapshots_under_way_max">();
      return to_caf({errc::unavailable, "too many snapshot saves in progress: try again"});
    }
    auto file = nameless_file::make(folder_);
    if (!file)
      return to_caf(file.error());
    const auto id = node_.new_id();
    archives_.emplace(id, archive{*std::move(file), {}, now(), false});
    auto answer = self_->make_response_promise<m::ArchivePiece>();
    const bool is_stale = request.stale();
    m::ReadIndexQuery complete;
    complete.set_local(is_stale);
    self_->request(node_.raft_peer, caf::infinite, std::move(complete))
        .then(
            [this, id, is_stale, answer](const m::ReadIndexReply&) { make(id, is_stale, answer); },
            [this, id, answer](const caf::error& why) { drop(id, why, answer); });
    return answer;
  }

  void make(const std::string& id, bool is_stale, promise answer) {
    m::MakeArchive order;
    order.set_file(archives_.at(id).file.descriptor());
    self_->request(maker_, caf::infinite, std::move(order))
        .then(
            [this, id, is_stale, answer](const m::ArchiveFacts& facts) mutable {
              auto& made = archives_.at(id);
              made.is_whole = true;
              made.meta.set_index(facts.index());
              made.meta.set_known_leader(node_.leads->leader_known());
              if (is_stale)
                made.meta.set_last_contact_ms(static_cast<std::uint64_t>(
                    std::max<std::int64_t>(node_.leads->last_contact().count(), 0)));
              made.meta.set_consistency(is_stale ? m::STALE : m::LEADER);
              auto first = read_piece(id, 0);
              if (first)
                answer.deliver(*std::move(first));
              else
                answer.deliver(to_caf(first.error()));
            },
            [this, id, answer](const caf::error& why) { drop(id, why, answer); });
  }

  void drop(const std::string& id, const caf::error& why, promise answer) {
    archives_.erase(id);
    answer.deliver(why);
  }

  m::result<m::ArchivePiece> read_piece(const std::string& id, std::uint64_t offset) {
    const auto found = archives_.find(id);
    if (found == archives_.end() || !found->second.is_whole)
      return m::failure{errc::failed, "the snapshot is no longer available: save it again"};
    auto& from = found->second;
    m::ArchivePiece piece;
    auto& data = *piece.mutable_data();
    data.resize(limits::snapshot_piece_bytes_max);
    const auto count =
        ::pread(from.file.descriptor(), data.data(), data.size(), static_cast<off_t>(offset));
    if (count < 0)
      return m::failure{errc::io, std::string("reading a snapshot: ") + std::strerror(errno)};
    piece.set_is_last(static_cast<std::size_t>(count) < data.size());
    data.resize(static_cast<std::size_t>(count));
    piece.set_archive(id);
    *piece.mutable_meta() = from.meta;
    from.used = now();
    if (piece.is_last())
      archives_.erase(found);
    else
      tick_.fire_within(limits::snapshot_unused_max);
    return piece;
  }

  void on_tick() {
    std::erase_if(archives_, [this](const auto& one) {
      return one.second.is_whole && now() - one.second.used >= limits::snapshot_unused_max;
    });
    if (!archives_.empty())
      tick_.fire_within(limits::snapshot_unused_max);
  }

  std::filesystem::path folder_;
  archive_maker_actor maker_;
  std::map<std::string, archive> archives_;
  timer tick_{*self_, [this] { on_tick(); }};
};

}  // namespace

void start_archives(const node_context& node, std::filesystem::path folder) {
  node.serve<answerer::archives>(
      spawn_state<archive_keeper_state, caf::detached>(node, std::move(folder)));
}

}  // namespace troupe::actors::snapshots
