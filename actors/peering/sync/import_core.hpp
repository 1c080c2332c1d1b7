// The importing half of a session: summarizes what is stored, validates the peer's batches, and
// acknowledges them once they are committed. Any failure ends the session.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/peering/sync/comparison_core.hpp"

namespace troupe::actors::peering {

class import_core {
 public:
  struct proposal {
    std::uint64_t number = 0;
    messages::ImportChanges changes;
  };

  explicit import_core(messages::PeerIdentity peer) : peer_(std::move(peer)) {}

  // `stored` must include every earlier proposal that will ever be committed.
  void start(held_items stored);

  messages::result<void> receive(const messages::SyncExpand& request);
  messages::result<void> receive(const messages::SyncBatch& batch);
  messages::result<void> committed(std::uint64_t number);

  std::vector<messages::SyncMessage> take_messages();
  std::vector<proposal> take_proposals() { return std::exchange(proposals_, {}); }

  bool has_caught_up() const { return has_caught_up_; }
  // What the peer says it leaves out; empty: nothing.
  const std::string& omissions() const { return omissions_; }

 private:
  struct pending_batch {
    std::uint64_t proposal = 0;  // 0: it has no changes
    std::size_t bytes = 0;
    bool catches_up = false;
  };

  messages::result<messages::ImportChanges> validate(const messages::ImportChanges& sent) const;
  void finish_first_batch();

  messages::PeerIdentity peer_;
  bool has_started_ = false;
  std::optional<summarizer> summarizer_;  // until the first batch
  std::vector<messages::SyncMessage> messages_;
  std::vector<proposal> proposals_;
  std::deque<pending_batch> pending_;
  std::size_t pending_bytes_ = 0;
  std::uint64_t last_proposal_ = 0;
  std::uint32_t unacknowledged_ = 0;
  bool has_caught_up_ = false;
  std::string omissions_;
};

}  // namespace troupe::actors::peering
