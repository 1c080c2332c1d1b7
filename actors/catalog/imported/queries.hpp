// The catalog's queries with ?peer=. They read nothing local, so ?near= and ?merge-central-config
// do not apply.
#pragma once

#include <cstdint>
#include <type_traits>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/query.hpp"
#include "messages/catalog/overview.pb.h"
#include "messages/peering/peer_of.hpp"
#include "storage/peering/imported_catalog.hpp"

namespace troupe::actors::reads::imported {

using messages::peering::peer_of;

struct source {
  const storage::imported_catalog& catalog;
  const messages::filter::expression& filter;
  acl_view& view;
};

void read(const source& from, const m::NodesQuery& request, m::Nodes& out);
void read(const source& from, const m::NodeServicesQuery& request, m::NodeServices& out);
void read(const source& from, const m::ServicesQuery& request, m::Services& out);
void read(const source& from, const m::ServiceNodesQuery& request, m::ServiceNodes& out);
void read(const source& from, const m::ServiceHealthQuery& request, m::ServiceHealth& out);
void read(const source& from, const m::NodeChecksQuery& request, m::HealthChecks& out);
void read(const source& from, const m::ServiceChecksQuery& request, m::HealthChecks& out);
void read(const source& from, const m::ChecksInStateQuery& request, m::HealthChecks& out);
void read(const source& from, const m::ServicesOverviewQuery& request, m::ServicesOverview& out);
void read(const source& from, const m::NodesOverviewQuery& request, m::NodesOverview& out);
void read(const source& from, const m::NodeSummariesQuery& request, m::NodeSummaries& out);

template <class Request>
bool is_asked(const Request& request) {
  return !peer_of(request).empty();
}

template <class Request>
storage::import_scope scope_of(const Request& request) {
  const auto& peer = peer_of(request);
  if constexpr (requires { request.selection(); }) {
    return storage::import_scope::selection(peer, request.selection());
  } else if constexpr (std::is_same_v<Request, m::ServiceChecksQuery>) {
    m::ServiceSelection selection;
    selection.set_service(request.service());
    return storage::import_scope::selection(peer, selection);
  } else if constexpr (std::is_same_v<Request, m::NodesQuery> ||
                       std::is_same_v<Request, m::ServicesQuery> ||
                       std::is_same_v<Request, m::NodeServicesQuery>) {
    return storage::import_scope::listing(peer);
  } else {
    return storage::import_scope::everything(peer);
  }
}

template <class Request, class Answer>
std::uint64_t run(const storage::read_transaction& txn, const Request& request,
                  const messages::filter::expression& filter, acl_view& view, Answer& out) {
  const storage::imported_catalog catalog(txn, peer_of(request));
  view.use_import_rules();
  read({catalog, filter, view}, request, out);
  return catalog.index(scope_of(request));
}

template <class Request>
watch_interest interest(const Request& request) {
  return {.topics = scope_of(request).topics, .prefixes = {}};
}

template <class Request>
std::uint64_t version(const storage::read_transaction& txn, const Request& request) {
  return storage::imported_catalog(txn, peer_of(request)).index(scope_of(request));
}

}  // namespace troupe::actors::reads::imported
