// What a server refuses because of who sent it: a node that follows another history, or a clone.
#pragma once

#include <string>

#include "actors/cluster_view/leadership.hpp"
#include "actors/rpc/request_type.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/cluster/raft.pb.h"

namespace troupe::actors::link {

// Also tells the router, in the request, if the sender has seen more than this server has.
m::result<void> check_history(const leadership& server, const std::string& datacenter,
                              const m::SeenState& seen, const request_type& type,
                              request_type::message& request);

// Of a sender that is not at its configured address. Copies that have elected their own leader use
// the same node IDs, so their term must not depose a live one.
bool is_rival_leader(const leadership& server, const m::SeenState& seen,
                     const m::RaftMessage& message);

// A write that an agent makes for its own node.
bool is_node_write(const request_type& type, const request_type::message& request);
m::failure node_conflict_failure(const std::string& holder);
// An empty `holder` ends the conflict.
void report_node_conflict(const std::string& node, const std::string& address,
                          const std::string& holder);

}  // namespace troupe::actors::link
