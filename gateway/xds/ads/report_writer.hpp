// Sends the catalog writes of rejection_reports.
#pragma once

#include "gateway/xds/ads/ads_handle.hpp"
#include "gateway/xds/ads/rejection_reports.hpp"

namespace troupe::gateway::xds {

// `reports` must live as long as the actor.
void write_reports(ads_base& self, const actors::router_actor& router, rejection_reports& reports);

}  // namespace troupe::gateway::xds
