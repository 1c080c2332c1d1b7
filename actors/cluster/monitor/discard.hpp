// The leader's part in `operator cluster accept` and `discard`.
#pragma once

#include "actors/cluster/monitor/cluster_monitor_actor.hpp"
#include "actors/cluster/monitor/server_survey.hpp"
#include "actors/runtime/actor_base.hpp"
#include "messages/cluster/monitor.pb.h"

namespace troupe::actors::cluster_monitor {

// Changes nothing unless every responding server of that cluster accepts the caller's token. Then
// it adopts the own cluster, so that their agents follow. A dry run describes all other clusters.
// `with` lives as long as `self`.
caf::result<m::ClusterDiscarded> discard_cluster(actor_of<cluster_monitor_actor>& self,
                                                 const monitor_settings& with,
                                                 const server_survey& survey,
                                                 const m::DiscardCluster& request);

}  // namespace troupe::actors::cluster_monitor
