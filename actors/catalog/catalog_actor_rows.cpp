#include "actors/catalog/catalog_actor_rows.hpp"

namespace troupe::actors::reads {

template caf::result<answer_to<m::NodesQuery>> reader_actor<catalog_actor>::answer(
    const m::NodesQuery&);
template caf::result<answer_to<m::ServicesQuery>> reader_actor<catalog_actor>::answer(
    const m::ServicesQuery&);
template caf::result<answer_to<m::ServiceNodesQuery>> reader_actor<catalog_actor>::answer(
    const m::ServiceNodesQuery&);
template caf::result<answer_to<m::NodeServicesQuery>> reader_actor<catalog_actor>::answer(
    const m::NodeServicesQuery&);
template caf::result<answer_to<m::NodeChecksQuery>> reader_actor<catalog_actor>::answer(
    const m::NodeChecksQuery&);
template caf::result<answer_to<m::ServiceChecksQuery>> reader_actor<catalog_actor>::answer(
    const m::ServiceChecksQuery&);
template caf::result<answer_to<m::ChecksInStateQuery>> reader_actor<catalog_actor>::answer(
    const m::ChecksInStateQuery&);
template caf::result<answer_to<m::ServiceHealthQuery>> reader_actor<catalog_actor>::answer(
    const m::ServiceHealthQuery&);
template caf::result<answer_to<m::ServicesOverviewQuery>> reader_actor<catalog_actor>::answer(
    const m::ServicesOverviewQuery&);
template caf::result<answer_to<m::NodesOverviewQuery>> reader_actor<catalog_actor>::answer(
    const m::NodesOverviewQuery&);
template caf::result<answer_to<m::NodeSummariesQuery>> reader_actor<catalog_actor>::answer(
    const m::NodeSummariesQuery&);
template caf::result<answer_to<m::CatalogOverviewQuery>> reader_actor<catalog_actor>::answer(
    const m::CatalogOverviewQuery&);

}  // namespace troupe::actors::reads
