// The actor of the request cache.
#pragma once

#include "actors/rpc/interface.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/catalog/catalog.pb.h"

// Only declared: a change to these does not rebuild all that holds a handle of the cache.
namespace troupe::messages {
// NOLINTBEGIN(readability-identifier-naming): Protobuf's names
class ApiGatewayEntries;
class ApiGatewayQuery;
class ConfigEntries;
class ConfigEntriesQuery;
class DiscoveryChainQuery;
class DiscoveryChains;
class IntentionMatchQuery;
class IntentionMatches;
class ServiceConfigEntries;
class ServiceConfigQuery;
// NOLINTEND(readability-identifier-naming)
}  // namespace troupe::messages

namespace troupe::actors {

// Answers of reads that may be a little old (?cached), kept up to date by blocking queries of its
// own. One a node, on an io_thread.
using request_cache_actor =
    caf::typed_actor<caf::replies_to<m::ServicesQuery>::with<m::Services>,
                     caf::replies_to<m::ServiceNodesQuery>::with<m::ServiceNodes>,
                     caf::replies_to<m::ServiceHealthQuery>::with<m::ServiceHealth>,
                     caf::replies_to<m::NodeServicesQuery>::with<m::NodeServices>,
                     caf::replies_to<m::NodeChecksQuery>::with<m::HealthChecks>,
                     caf::replies_to<m::CaRootsQuery>::with<m::CaRoots>,
                     caf::replies_to<m::AclRightsQuery>::with<m::AclRights>,
                     caf::replies_to<m::DatacentersQuery>::with<m::Datacenters>,
                     caf::replies_to<m::ConfigEntriesQuery>::with<m::ConfigEntries>,
                     caf::replies_to<m::ApiGatewayQuery>::with<m::ApiGatewayEntries>,
                     caf::replies_to<m::DiscoveryChainQuery>::with<m::DiscoveryChains>,
                     caf::replies_to<m::ServiceConfigQuery>::with<m::ServiceConfigEntries>,
                     caf::replies_to<m::IntentionMatchQuery>::with<m::IntentionMatches>,
                     // From the gateway: whoever waits with this ticket is gone.
                     caf::reacts_to<m::CancelQuery>>;

}  // namespace troupe::actors
