// What differs between the kinds of lookup: the request for one source, and the joined response.
// Pure.
#pragma once

#include <string>
#include <vector>

#include "actors/lookup/lookup_core.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/prepared_query/query.pb.h"

namespace troupe::actors::lookup {

// `peer` is empty for a datacenter.
void narrow(m::ServicesQuery& request, const std::string& peer);
void narrow(m::ServiceNodesQuery& request, const std::string& peer);
void narrow(m::ServiceHealthQuery& request, const std::string& peer);
void narrow(m::PreparedQueryExecute& request, const std::string& peer);

m::Services merge(const m::ServicesQuery& request, const std::vector<source>& sources);
m::ServiceNodes merge(const m::ServiceNodesQuery& request, const std::vector<source>& sources);
m::ServiceHealth merge(const m::ServiceHealthQuery& request, const std::vector<source>& sources);
m::PreparedQueryResult merge(const m::PreparedQueryExecute& request,
                             const std::vector<source>& sources);

}  // namespace troupe::actors::lookup
