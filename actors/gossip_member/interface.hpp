// The actors of the gossip pools.
#pragma once

#include <functional>
#include <string>

#include <caf/allowed_unsafe_message_type.hpp>

#include "actors/rpc/interface.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/cluster/raft.pb.h"
#include "messages/gossip/event.pb.h"
#include "messages/gossip/exclusion.pb.h"
#include "messages/gossip/gossip.pb.h"

namespace troupe::actors {

// The members with the tag role=consul, in any status, by name.
struct pool_servers_query {};
// The member that is displayed with this name, if there is one.
struct pool_member_query {
  std::string name;
};

// All members by name, to be decoded one at a time on the caller's thread.
struct member_walk_query {};
struct member_walk {
  using visitor = std::function<void(messages::Member&)>;
  std::function<void(const visitor&)> for_each;
};

// This node in one gossip pool: who is there, who failed, who left. On an io_thread, one a pool.
using gossip_member_actor = caf::typed_actor<
    // All members, by name. A MemberEvent that is newer than the response may arrive before it.
    caf::replies_to<m::MembersQuery>::with<m::Members>,
    caf::replies_to<member_walk_query>::with<member_walk>,
    caf::replies_to<pool_servers_query>::with<m::Members>,
    caf::replies_to<pool_member_query>::with<m::Members>,
    caf::replies_to<m::JoinPool>::with<m::PoolJoined>,
    caf::replies_to<m::ForceLeave>::with<m::Done>, caf::replies_to<m::LeavePool>::with<m::Done>,
    caf::replies_to<m::SetTags>::with<m::Done>,
    caf::replies_to<m::KeyringRequest>::with<m::KeyringReply>,
    caf::replies_to<m::OwnCoordinateQuery>::with<m::CoordinateEntry>,
    caf::replies_to<m::PoolCoordinatesQuery>::with<m::PoolCoordinates>,
    caf::replies_to<m::PoolStatsQuery>::with<m::PoolStats>,
    caf::replies_to<m::FireUserEvent>::with<m::Done>,
    caf::replies_to<m::PoolQuery>::with<m::PoolQueryResult>, caf::reacts_to<m::AnswerQuestion>,
    // From now on the sender is sent MemberEvent, UserEvent or PoolQuestion.
    caf::reacts_to<m::SubscribeToMembers>, caf::reacts_to<m::SubscribeToUserEvents>,
    caf::reacts_to<m::SubscribeToQueries>,
    // exclude_unresponsive_nodes: where reports go, a change, and the notice of a planned stop.
    caf::reacts_to<router_actor>, caf::reacts_to<m::ExclusionSettings>,
    caf::replies_to<m::AnnounceStop>::with<m::Done>>;

// On the leader, excludes the instances of unresponsive nodes from discovery.
using node_excluder_actor =
    caf::typed_actor<caf::replies_to<m::ObserverReport>::with<m::Done>,
                     caf::reacts_to<m::MemberEvent>, caf::reacts_to<m::ChangeSet>,
                     caf::reacts_to<m::ExclusionSettings>>;

// What concerns more than one pool, or a pool from outside: joins and forced leaves by an operator,
// the keyrings, the map of all datacenters.
using pool_operator_actor =
    caf::typed_actor<caf::replies_to<m::DatacenterMapsQuery>::with<m::DatacenterMaps>,
                     caf::replies_to<m::OperateKeyrings>::with<m::Keyrings>,
                     caf::replies_to<m::FireUserEvent>::with<m::Done>,  // events go into the pool
                                                                        // of this datacenter From
                                                                        // the gateway.
                     caf::replies_to<m::JoinPool>::with<m::PoolJoined>,
                     caf::replies_to<m::ForceLeave>::with<m::Done>>;

// The user events that concern this agent: fires them, and keeps the latest that the pool brought.
using event_actor = caf::typed_actor<caf::replies_to<m::FireEvent>::with<m::AgentEvent>,
                                     caf::replies_to<m::EventsQuery>::with<m::AgentEvents>,
                                     // From the gateway: whoever waits with this ticket is gone.
                                     caf::reacts_to<m::CancelQuery>,
                                     // From the gossip_member.
                                     caf::reacts_to<m::UserEvent>>;

// Gathers what nodes say of where they are, and puts it into the log a batch at a time.
using coordinate_batcher_actor =
    caf::typed_actor<caf::replies_to<m::UpdateCoordinate>::with<m::Done>>;

static_assert(are_told_who_asks<pool_operator_actor, event_actor, coordinate_batcher_actor,
                                node_excluder_actor>);

template <>
struct handler<answerer::pools> : std::type_identity<pool_operator_actor> {};
template <>
struct handler<answerer::coordinates> : std::type_identity<coordinate_batcher_actor> {};
template <>
struct handler<answerer::node_excluder> : std::type_identity<node_excluder_actor> {};

}  // namespace troupe::actors

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::member_walk_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::member_walk)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::pool_servers_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::pool_member_query)
