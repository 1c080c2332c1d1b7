// Both directions of one connection: joins the cores to the channel, the state and the log.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "actors/peering/sync/catalog_export.hpp"
#include "actors/peering/sync/import_core.hpp"
#include "actors/peering/sync/raft_client.hpp"
#include "actors/peering/sync/stored_imports.hpp"

namespace troupe::actors::peering {

// So many keys take a few milliseconds; then the I/O thread serves others.
inline constexpr std::size_t keys_per_turn = 256;

// It calls the channel only from advance(). All that `shared` refers to outlives it.
class peer_replication : public std::enable_shared_from_this<peer_replication> {
 public:
  struct shared_parts {
    raft_client* raft = nullptr;
    const mesh_index* mesh = nullptr;
    std::function<void()> wake;  // has advance() called soon
    std::string datacenter;
  };

  peer_replication(const messages::Peering& peering, sync_channel& channel, shared_parts shared);
  ~peer_replication();
  peer_replication(const peer_replication&) = delete;
  peer_replication& operator=(const peer_replication&) = delete;

  void receive(std::string_view bytes);
  void fail(std::string reason);
  catalog_export& exports() { return exports_; }

  // Without a transaction it only reports a failure. True: there is more to do at once.
  bool advance(const storage::read_transaction* txn, bool is_mesh_indexed);

  // All earlier proposals of this server, and of earlier leaders, are applied.
  bool is_past_barrier() const { return is_past_barrier_; }
  std::chrono::milliseconds lag() const;
  std::string problem() const;

 private:
  messages::result<void> dispatch(const messages::SyncMessage& message);
  // Number 0 is the barrier.
  void propose(import_core::proposal proposal);
  void on_commit(std::uint64_t number, const messages::result<void>& outcome);
  bool read_state(const storage::read_transaction& txn, bool is_mesh_indexed);
  void flush();
  void report_omissions();

  std::string id_;
  std::string name_;
  sync_channel* channel_;
  shared_parts shared_;
  export_core exporter_;
  catalog_export exports_;
  import_core importer_;
  std::optional<stored_imports> stored_;  // until the importer has them

  bool has_proposed_barrier_ = false;
  bool is_past_barrier_ = false;
  std::optional<std::uint64_t> restored_index_;
  bool has_reported_sync_ = false;
  std::optional<std::string> failure_;
  bool has_reported_failure_ = false;
  std::size_t counted_withheld_ = 0;
  std::optional<sync_time> warned_at_;
  std::string logged_problem_;
};

}  // namespace troupe::actors::peering
