// The rows of service_overviews.hpp, for instances that are not stored here. Pure.
#pragma once

#include "messages/catalog/overview.pb.h"

namespace troupe::storage {

void summarize_instances(messages::ServiceHealth all, const messages::ServicesOverviewQuery& query,
                         messages::ServicesOverview& out);

}  // namespace troupe::storage
