// Every actor of a node and the messages it takes, on one page.
//
// Rules: a message is a Protobuf type; an answer is one too, or an error made by to_caf(). What an
// actor sends itself is marked INTERNAL. "on an io_thread" actors live beside the sockets
// (io_actor.hpp); detached ones have a thread of their own because they wait for a disk; the rest
// share CAF's pool.
#pragma once

#include <type_traits>

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>

#include "actors/request_rules.hpp"
#include "actors/runtime/protobuf_messages.hpp"
#include "messages/agent/metrics.pb.h"
#include "messages/gossip/event.pb.h"

namespace troupe::actors {

namespace detail {

template <class Requests, class... More>
struct answering;
template <class... Requests, class... More>
struct answering<request_list<Requests...>, More...> {
  using type =
      caf::typed_actor<typename caf::replies_to<Requests>::template with<answer_to<Requests>>...,
                       More...>;
};

}  // namespace detail

// Answers what request_rules.hpp says of it, and takes more.
template <class Requests, class... More>
using answering = typename detail::answering<Requests, More...>::type;

// -- servers: agreement -----------------------------------------------------

// Makes the Raft log and the hard state durable: one commit a message. Detached.
using log_writer_actor = caf::typed_actor<
    // Answered once all of it is durable; answers come in order.
    caf::replies_to<m::AppendToLog>::with<m::LogPersisted>,
    // Forgets entries that a durable snapshot covers.
    caf::reacts_to<m::CompactLog>,
    // Forgets all, for a snapshot that was received.
    caf::replies_to<m::ResetLog>::with<m::LogReset>>;

// The only writer of the replicated state: applies what is committed, one transaction a message.
// Detached.
using state_machine_actor =
    caf::typed_actor<caf::replies_to<m::ApplyEntries>::with<m::Applied>,
                     // From now on the sender is sent a ChangeSet after every batch.
                     caf::reacts_to<m::SubscribeToChanges>,
                     // A durable snapshot of everything applied.
                     caf::replies_to<m::TakeSnapshot>::with<m::SnapshotTaken>>;

// What the raft_peer asks of it besides: log and state become what the received snapshot holds.
using installing_state_machine_actor =
    state_machine_actor::extend<caf::replies_to<m::InstallReceived>::with<m::SnapshotInstalled>>;

// What a raft_peer takes from other nodes, by a link. Commands are none of it: they come to a
// router, which looks at what is asked and by whom.
using distant_raft_peer_actor = caf::typed_actor<
    // A peer's half of the protocol. Never answered: replies are messages too.
    caf::reacts_to<m::RaftMessage>,
    // Answered once this server's state is new enough for a default or consistent read that began
    // before; a follower asks the leader. Waits for a leader as proposals do.
    caf::replies_to<m::ReadIndexQuery>::with<m::ReadIndexReply>,
    caf::replies_to<m::RaftStatusQuery>::with<m::RaftStatus>,
    // Once a fresh datacenter's first servers have found each other: one of them is promised to be
    // the one that says who they are, and says it; errc::conflict if this one knows of any.
    caf::replies_to<m::PromiseBootstrap>::with<m::BootstrapPromise>,
    caf::replies_to<m::BootstrapRaft>::with<m::RaftServersChanged>>;

// Replicates commands among the servers of one datacenter. Detached.
using raft_peer_actor = distant_raft_peer_actor::extend<
    // Appends a command; answered once it is committed and applied. Without a leader it waits up to
    // limits::rpc_hold_timeout, then errc::no_leader. errc::bad_request for one that the log must
    // not hold.
    caf::replies_to<m::Propose>::with<m::CommandResult>,
    // From now on the sender is sent LeadershipChanged; the first one at once.
    caf::reacts_to<m::SubscribeToLeadership>,
    // INTERNAL: the core's next deadline has come.
    caf::reacts_to<m::RaftTick>>;

// What whoever looks after the servers asks of the leader's raft_peer besides. One change at a
// time: errc::unavailable while another one is under way, errc::not_leader with the leader's id, if
// one is known.
using raft_servers_actor = raft_peer_actor::extend<
    caf::replies_to<m::AddRaftServer>::with<m::RaftServersChanged>,
    caf::replies_to<m::RemoveRaftServer>::with<m::RaftServersChanged>,
    caf::replies_to<m::TransferRaftLeadership>::with<m::RaftLeadershipTransferred>>;

// -- servers: reads ------------------------------------------------------------

// Reads and blocking queries of the key/value store, for the connections of its io_thread.
using kv_shard_actor = answering<requests_for<answerer::kv_shard>,  //
                                 caf::reacts_to<m::CancelQuery>,
                                 // From the state machine: wakes the blocking queries that a batch
                                 // touched.
                                 caf::reacts_to<m::ChangeSet>>;

// Reads and blocking queries of nodes, services, checks, sessions, coordinates, prepared queries,
// the timeline and the certificate authority, and transactions that only read, for the connections
// of its io_thread.
using catalog_actor = answering<requests_for<answerer::catalog>,  //
                                caf::reacts_to<m::CancelQuery>,
                                // From the state machine.
                                caf::reacts_to<m::ChangeSet>>;

// What only the leader does: members into the catalog, the first certificate authority, tombstones.
using leader_duties_actor = caf::typed_actor<
    // From the raft_peer.
    caf::reacts_to<m::LeadershipChanged>,
    // From the gossip_member: who came, changed, failed or left.
    caf::reacts_to<m::MemberEvent>,
    // From the state machine: the whole state is another one.
    caf::reacts_to<m::ChangeSet>,
    // INTERNAL: the next round of duties is due.
    caf::reacts_to<m::DutyTick>>;

// Which servers the datacenter has: tells the links, begins a fresh datacenter, and where this
// server leads brings who came or left into the Raft configuration. On client agents it only tells.
using server_keeper_actor = caf::typed_actor<
    // From the gossip_member.
    caf::reacts_to<m::MemberEvent>,
    // From the raft_peer.
    caf::reacts_to<m::LeadershipChanged>,
    // INTERNAL: the servers are looked at again.
    caf::reacts_to<m::ServerTick>>;

// How the servers do, and what operators do to them. It judges and cleans up on the leader alone.
using autopilot_actor = answering<requests_for<answerer::autopilot>,
                                  // From the raft_peer.
                                  caf::reacts_to<m::LeadershipChanged>,
                                  // INTERNAL: the servers are asked again.
                                  caf::reacts_to<m::AutopilotTick>>;

// What depends on the leader's clock: how long sessions live and locks stay refused. Locks,
// transactions and the commands of sessions pass it on their way to the raft_peer.
using session_keeper_actor =
    answering<requests_for<answerer::session_keeper>,
              caf::replies_to<m::Propose>::with<m::CommandResult>,
              // From the raft_peer.
              caf::reacts_to<m::LeadershipChanged>,
              // From the state machine: sessions that began or ended, locks that were lost.
              caf::reacts_to<m::ChangeSet>,
              // INTERNAL: a session's time is over, or a retry is due.
              caf::reacts_to<m::SessionTick>>;

// Deletes the keys whose time is over, on the leader alone.
using key_expirer_actor = caf::typed_actor<
    // From the raft_peer.
    caf::reacts_to<m::LeadershipChanged>,
    // From the state machine: a key was given an end.
    caf::reacts_to<m::ChangeSet>,
    // INTERNAL: the end of a key has come, or a retry is due.
    caf::reacts_to<m::ExpiryTick>>;

// Gathers what nodes say of where they are, and puts it into the log a batch at a time.
using coordinate_batcher_actor = answering<requests_for<answerer::coordinates>,
                                           // INTERNAL: the next batch is due.
                                           caf::reacts_to<m::CoordinateTick>>;

// Saved states on their way to who asked for them, in files of this server. Detached.
using archive_keeper_actor = answering<requests_for<answerer::archives>,
                                       // INTERNAL: what nobody fetches any more is dropped.
                                       caf::reacts_to<m::ArchiveTick>>;

// Saves the state to a folder every so often, while this server leads. Detached: it writes files.
using snapshot_schedule_actor = caf::typed_actor<
    // From the raft_peer.
    caf::reacts_to<m::LeadershipChanged>,
    // INTERNAL: one may be due.
    caf::reacts_to<m::ScheduleTick>>;

// -- every node --------------------------------------------------------------------

// Where a request goes: this node, the leader, another datacenter. On each io_thread; passes a
// request on so that the answer goes straight to who asked.
using router_actor = answering<routed_requests,
                               // To whichever actor the query with this ticket was passed.
                               caf::reacts_to<m::CancelQuery>>;

// Answers of reads that may be a little old (?cached), kept up to date by blocking queries of its
// own. One a node, on an io_thread.
using cached_requests = request_list<m::ServicesQuery, m::ServiceNodesQuery, m::ServiceHealthQuery,
                                     m::NodeServicesQuery, m::NodeChecksQuery, m::CaRootsQuery,
                                     m::AclRightsQuery, m::DatacentersQuery>;
using request_cache_actor = answering<cached_requests,
                                      // From the gateway: whoever waits with this ticket is gone.
                                      caf::reacts_to<m::CancelQuery>,
                                      // INTERNAL: the core's next deadline has come.
                                      caf::reacts_to<m::CacheTick>>;

// This node's services and checks, kept on disk, and their way into the catalog (anti-entropy).
// Detached: it writes files.
using local_registry_actor = caf::typed_actor<
    // From the gateway.
    caf::replies_to<m::RegisterService>::with<m::Done>,
    caf::replies_to<m::DeregisterService>::with<m::Done>,
    caf::replies_to<m::RegisterCheck>::with<m::Done>,
    caf::replies_to<m::DeregisterCheck>::with<m::Done>,
    caf::replies_to<m::UpdateTtlCheck>::with<m::Done>,
    caf::replies_to<m::SetMaintenance>::with<m::Done>,
    caf::replies_to<m::LocalServicesQuery>::with<m::LocalServices>,
    caf::replies_to<m::LocalServiceQuery>::with<m::LocalService>,
    caf::replies_to<m::LocalChecksQuery>::with<m::LocalChecks>,
    caf::replies_to<m::LocalHealthQuery>::with<m::LocalHealth>,
    // From the gateway: whoever waits with this ticket is gone.
    caf::reacts_to<m::CancelQuery>,
    // From the node: the first message of all, and on a reload. Answered at once, whether servers
    // can be reached or not.
    caf::replies_to<m::ConfiguredDefinitions>::with<m::Done>,
    // From a prober: what its check has become.
    caf::reacts_to<m::CheckUpdate>,
    // INTERNAL: a synchronisation, a reaping or a hash wait is due.
    caf::reacts_to<m::RegistryTick>>;

// One check. On an io_thread.
using health_prober_actor = caf::typed_actor<
    // From the registry, for a TTL check: its owner reported.
    caf::reacts_to<m::TtlReport>,
    // From the registry, for an alias of a service or node of this agent: its checks as they are
    // now.
    caf::reacts_to<m::CheckStates>,
    // INTERNAL: the core's next deadline has come.
    caf::reacts_to<m::ProbeTick>>;

// This node in one gossip pool: who is there, who failed, who left. On an io_thread, one a pool.
using gossip_member_actor = caf::typed_actor<
    caf::replies_to<m::MembersQuery>::with<m::Members>,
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
    caf::reacts_to<m::SubscribeToQueries>>;

// What concerns more than one pool, or a pool from outside: joins and forced leaves by an operator,
// the keyrings, the map of all datacenters.
using pool_operator_actor =
    answering<requests_for<answerer::pools>,  // events go into the pool of this datacenter
                                              // From the gateway.
              caf::replies_to<m::JoinPool>::with<m::PoolJoined>,
              caf::replies_to<m::ForceLeave>::with<m::Done>>;

// Brings a saved state from a file of this agent into the servers. Detached: it reads files.
using state_restorer_actor = caf::typed_actor<
    // From the gateway. Answered once the state is in use; any failure leaves the one before.
    caf::replies_to<m::RestoreArchive>::with<m::Done>,
    // INTERNAL: the present step is sent again.
    caf::reacts_to<m::RestoreTick>>;

// The user events that concern this agent: fires them, and keeps the latest that the pool brought.
using event_actor = caf::typed_actor<caf::replies_to<m::FireEvent>::with<m::AgentEvent>,
                                     caf::replies_to<m::EventsQuery>::with<m::AgentEvents>,
                                     // From the gateway: whoever waits with this ticket is gone.
                                     caf::reacts_to<m::CancelQuery>,
                                     // From the gossip_member.
                                     caf::reacts_to<m::UserEvent>,
                                     // INTERNAL: somebody's wait is over.
                                     caf::reacts_to<m::EventTick>>;

// Certificates of services, each with its key, for whoever speaks for them on this node: made when
// first asked for, renewed long before they end.
using leaf_keeper_actor =
    caf::typed_actor<caf::replies_to<m::LeafQuery>::with<m::LeafCertificate>,
                     // From the gateway: whoever waits with this ticket is gone.
                     caf::reacts_to<m::CancelQuery>,
                     // INTERNAL: a certificate is to be renewed, or somebody's wait is over.
                     caf::reacts_to<m::LeafTick>>;

// Tells the catalog, now and then, where this node is.
using coordinate_sender_actor = caf::typed_actor<
    // INTERNAL: it is time to.
    caf::reacts_to<m::CoordinateTick>>;

// What this node says of itself: its configuration, its member entry, its counters and metrics, the
// machine under it.
using agent_self_actor =
    caf::typed_actor<caf::replies_to<m::AgentSelfQuery>::with<m::AgentSelf>,
                     caf::replies_to<m::MembersQuery>::with<m::Members>,
                     caf::replies_to<m::AgentMetricsQuery>::with<m::AgentMetrics>,
                     caf::replies_to<m::AgentHostQuery>::with<m::AgentHost>,
                     // INTERNAL: an interval of the metrics is over.
                     caf::reacts_to<m::MetricsTick>>;

// Turns HTTP requests of its io_thread's connections into messages and answers into responses.
using gateway_actor = caf::typed_actor<
    // INTERNAL: time limits are looked at.
    caf::reacts_to<m::GatewayTick>>;

// Turns DNS questions of its io_thread's sockets into messages and answers into packets.
using dns_actor = caf::typed_actor<
    // INTERNAL: time limits are looked at.
    caf::reacts_to<m::DnsTick>>;

// The root of the tree: what is asked of the node as a whole. Detached: it reads files.
using node_actor = caf::typed_actor<
    // Leaves gracefully; the process then ends with exit code 0.
    caf::replies_to<m::LeaveRequest>::with<m::Done>,
    // Reads the configuration again and applies what may change at run time.
    caf::replies_to<m::ReloadRequest>::with<m::Done>,
    // From the leaf_keeper: this node has another certificate, or trusts others from now on.
    caf::reacts_to<m::OwnCredentials>>;

// -- who asks ----------------------------------------------------------------------

namespace detail {

template <class Signature>
struct signature_says_who_asks;
template <class In, class Out>
struct signature_says_who_asks<caf::typed_mpi<caf::detail::type_list<In>, caf::output_tuple<Out>>> {
  static constexpr bool value = std::is_void_v<Out> || says_who_asks<In>;
};
template <class Signatures>
struct all_say_who_asks;
template <class... Signatures>
struct all_say_who_asks<caf::detail::type_list<Signatures...>> {
  static constexpr bool value = (signature_says_who_asks<Signatures>::value && ...);
};

}  // namespace detail

// Whoever answers people, programs and other nodes is told who asks. What the servers say to agree,
// and what a node asks its own pools and disks, is asked by nobody else.
template <class... Actors>
concept are_told_who_asks = (detail::all_say_who_asks<typename Actors::signatures>::value && ...);
static_assert(
    are_told_who_asks<kv_shard_actor, catalog_actor, autopilot_actor, session_keeper_actor,
                      coordinate_batcher_actor, router_actor, request_cache_actor,
                      local_registry_actor, pool_operator_actor, event_actor, leaf_keeper_actor,
                      archive_keeper_actor, state_restorer_actor, agent_self_actor, node_actor>);

}  // namespace troupe::actors
