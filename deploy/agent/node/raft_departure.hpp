// What a server that stops or leaves does about Raft. Every call blocks, for a bounded time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <caf/actor_system.hpp>

#include "actors/raft_peer/interface.hpp"
#include "actors/rpc/transport/link_directory.hpp"

namespace troupe::agent {

class raft_departure {
 public:
  raft_departure(caf::actor_system& system, std::string id, actors::raft_servers_actor peer,
                 std::shared_ptr<const actors::link::link_directory> servers)
      : system_(&system),
        id_(std::move(id)),
        peer_(std::move(peer)),
        servers_(std::move(servers)) {}

  // Fails if the remaining voters could not commit this server's removal.
  messages::result<void> check_leave() const;
  // Returns at once if no voter can take over.
  void transfer_leadership() const;
  // For a leader whose voters are all leaving too.
  void remove_self() const;
  // Whether the removal is committed, or none is possible because no other server votes.
  bool is_removed() const;

 private:
  using statuses = std::map<std::string, messages::RaftStatus>;

  messages::result<void> check_quorum_after_leave() const;
  std::optional<messages::RaftStatus> status_of(const std::string& id) const;
  // Those that respond.
  statuses other_voters(const messages::RaftStatus& own) const;
  bool is_removed(const messages::RaftStatus& own, const statuses& others) const;

  caf::actor_system* system_;
  std::string id_;
  actors::raft_servers_actor peer_;
  std::shared_ptr<const actors::link::link_directory> servers_;
};

// Blocks the calling thread. False: timed out.
bool poll_until(caf::actor_system& system, std::chrono::nanoseconds timeout,
                const std::function<bool()>& condition);

}  // namespace troupe::agent
