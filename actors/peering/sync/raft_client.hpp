// The actor through which sessions hear of changes and propose imports, behind plain callbacks.
#pragma once

#include <functional>
#include <memory>

#include "actors/peering/sync_sessions.hpp"
#include "messages/result.hpp"

namespace troupe::actors::peering {

// Used on the context's thread only. No callback runs once it is destroyed.
class raft_client {
 public:
  using change_handler = std::function<void(const messages::ChangeSet&)>;
  using commit_handler = std::function<void(const messages::result<void>&)>;

  // Every change after the first committed proposal reaches `on_change`, with its catalog rows.
  raft_client(const node_context& node, change_handler on_change);
  ~raft_client();
  raft_client(const raft_client&) = delete;
  raft_client& operator=(const raft_client&) = delete;

  void propose_import(const std::string& peering_id, messages::ImportChanges changes,
                      commit_handler on_commit);

 private:
  class actor;

  key_watchers* followers_;
  caf::actor handle_;
  actor* actor_;
};

}  // namespace troupe::actors::peering
