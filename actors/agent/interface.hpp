// The actors that every agent has for its own services, its API and itself.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/agent/metrics.pb.h"
#include "messages/agent/service_list.pb.h"
#include "messages/ca/enrollment.pb.h"

namespace troupe::actors {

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
    caf::replies_to<m::LocalServicesJsonQuery>::with<m::LocalServicesJson>,
    caf::replies_to<m::LocalServiceQuery>::with<m::LocalService>,
    caf::replies_to<m::LocalChecksQuery>::with<m::LocalChecks>,
    caf::replies_to<m::LocalHealthQuery>::with<m::LocalHealth>,
    // From agent_self: the section `agent` of the statistics.
    caf::replies_to<m::AgentSelfQuery>::with<m::Stats>,
    // From the gateway: whoever waits with this ticket is gone.
    caf::reacts_to<m::CancelQuery>,
    // From the node: the first message of all, and on a reload. Answered at once, whether servers
    // can be reached or not.
    caf::replies_to<m::ConfiguredDefinitions>::with<m::Done>,
    // From a prober: what its check has become.
    caf::reacts_to<m::CheckUpdate>,
    // From the node, the hosted sidecars and its own subscriptions.
    caf::reacts_to<m::RegistryNotice>>;

// What this node says of itself: its configuration, its member entry, its counters and metrics, the
// machine under it.
using agent_self_actor =
    caf::typed_actor<caf::replies_to<m::AgentSelfQuery>::with<m::AgentSelf>,
                     caf::replies_to<m::MembersQuery>::with<m::MembersJson>,
                     caf::replies_to<m::AgentMetricsQuery>::with<m::AgentMetrics>,
                     caf::replies_to<m::AgentHostQuery>::with<m::AgentHost>>;

// Turns HTTP requests of its io_thread's connections into messages and answers into responses.
using gateway_actor = background_actor;

// Turns DNS questions of its io_thread's sockets into messages and answers into packets.
using dns_actor = background_actor;

// The root of the tree: what is asked of the node as a whole. Detached: it reads files.
using node_actor = caf::typed_actor<
    // Leaves gracefully; the process then ends with exit code 0.
    caf::replies_to<m::LeaveRequest>::with<m::Done>,
    // Reads the configuration again and applies what may change at run time.
    caf::replies_to<m::ReloadRequest>::with<m::Reloaded>,
    // From the leaf_keeper: this node has another certificate, or trusts others from now on.
    caf::reacts_to<m::OwnCredentials>>;

static_assert(are_told_who_asks<local_registry_actor, agent_self_actor, node_actor>);

}  // namespace troupe::actors
