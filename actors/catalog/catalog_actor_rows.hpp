// How the catalog answers what most ask. Made in catalog_actor_rows.cpp: in one file with the
// others they would take half a minute to compile.
#pragma once

#include "actors/catalog/catalog_actor.hpp"
#include "actors/catalog/catalog_queries.hpp"
#include "actors/catalog/overview_queries.hpp"

namespace troupe::actors::reads {

extern template caf::result<answer_to<m::NodesQuery>> reader_actor<catalog_actor>::answer(
    const m::NodesQuery&);
extern template caf::result<answer_to<m::ServicesQuery>> reader_actor<catalog_actor>::answer(
    const m::ServicesQuery&);
extern template caf::result<answer_to<m::ServiceNodesQuery>> reader_actor<catalog_actor>::answer(
    const m::ServiceNodesQuery&);
extern template caf::result<answer_to<m::NodeServicesQuery>> reader_actor<catalog_actor>::answer(
    const m::NodeServicesQuery&);
extern template caf::result<answer_to<m::NodeChecksQuery>> reader_actor<catalog_actor>::answer(
    const m::NodeChecksQuery&);
extern template caf::result<answer_to<m::ServiceChecksQuery>> reader_actor<catalog_actor>::answer(
    const m::ServiceChecksQuery&);
extern template caf::result<answer_to<m::ChecksInStateQuery>> reader_actor<catalog_actor>::answer(
    const m::ChecksInStateQuery&);
extern template caf::result<answer_to<m::ServiceHealthQuery>> reader_actor<catalog_actor>::answer(
    const m::ServiceHealthQuery&);
extern template caf::result<answer_to<m::ServicesOverviewQuery>>
reader_actor<catalog_actor>::answer(const m::ServicesOverviewQuery&);
extern template caf::result<answer_to<m::NodesOverviewQuery>> reader_actor<catalog_actor>::answer(
    const m::NodesOverviewQuery&);
extern template caf::result<answer_to<m::NodeSummariesQuery>> reader_actor<catalog_actor>::answer(
    const m::NodeSummariesQuery&);
extern template caf::result<answer_to<m::CatalogOverviewQuery>> reader_actor<catalog_actor>::answer(
    const m::CatalogOverviewQuery&);

}  // namespace troupe::actors::reads
