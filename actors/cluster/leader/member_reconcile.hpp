// What a member of the cluster means to the catalog. Pure.
//
// Alive: its node is there with the check serfHealth passing, a server's with the service consul.
// Failed: serfHealth is critical, and its instances lose their check-owned tags. Left, or forgotten
// by the pool: nothing of it is there. Nodes that never were members (external ones) and members
// that are no agents are never touched.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/agent/agent.pb.h"
#include "messages/catalog/catalog.pb.h"
#include "messages/command.pb.h"

namespace troupe::actors {

// What the catalog has of the member's node.
struct member_rows {
  messages::NodeServices services;
  messages::HealthChecks checks;
};

bool is_shown_as_failed(const member_rows& rows);

// The command that brings the catalog in line; none if it is. `self` is this server as it sees
// itself: of the other nodes address tags and meta are their own to keep.
std::optional<messages::Command> reconcile_member(const messages::Member& member,
                                                  const member_rows& rows,
                                                  const messages::Node& self);

// What comes before that if the catalog has the name for another node, which seems well there: it
// is gone, for a pool has one living member of a name, and its serfHealth says so. Then the name is
// free. None otherwise.
std::optional<messages::Command> free_name(const messages::Member& member, const member_rows& rows);

// All commands that bring the catalog in line, in order.
std::vector<messages::Command> reconcile_steps(const messages::Member& member,
                                               const member_rows& rows, const messages::Node& self);

// Extends `steps` so that a live client has the rejection check exactly if `rejection` is not
// empty. The check joins a registration among them, so that the node is not healthy in between.
void reconcile_rejection(const messages::Member& member, const member_rows& rows,
                         const std::string& rejection, std::vector<messages::Command>& steps);

// A member of that name that has left, or that is silent; of this one the catalog knows the rest.
messages::Member left_member(const std::string& name);
messages::Member silent_member(const std::string& name);

}  // namespace troupe::actors
