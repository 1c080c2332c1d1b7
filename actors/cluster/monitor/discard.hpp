// The leader's part in `operator cluster accept` and `discard`.
#pragma once

#include <caf/typed_event_based_actor.hpp>

#include "actors/cluster/monitor/cluster_monitor_actor.hpp"
#include "actors/cluster/monitor/server_survey.hpp"
#include "messages/cluster/monitor.pb.h"

namespace troupe::actors::cluster_monitor {

// Changes nothing unless every responding server of that cluster accepts the caller's token. Then
// it adopts the own cluster, so that their agents follow. A dry run describes all other clusters.
// `with` lives as long as `self`.
caf::result<m::ClusterDiscarded> discard_cluster(cluster_monitor_actor::base& self,
                                                 const dependencies& with,
                                                 const server_survey& survey,
                                                 const m::DiscardCluster& request);

}  // namespace troupe::actors::cluster_monitor
